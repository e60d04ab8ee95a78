package limits

import "strings"

// Currencies of ISO 4217, grouped by number of decimals. All members must have the same lists, so a
// list may only grow with a new cluster version.
const (
	noDecimals    = "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX VND VUV XAF XOF XPF"
	threeDecimals = "BHD IQD JOD KWD LYD OMR TND"
	twoDecimals   = "AED AFN ALL AMD ANG AOA ARS AUD AWG AZN BAM BBD BDT BGN BMD BND BOB BRL BSD BTN BWP BYN BZD CAD CDF CHF CNY COP " +
		"CRC CUP CVE CZK DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP GMD GTQ GYD HKD HNL HTG HUF IDR ILS INR IRR JMD KES KGS " +
		"KHR KPW KYD KZT LAK LBP LKR LRD LSL MAD MDL MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN MYR MZN NAD NGN NIO NOK NPR NZD PAB PEN " +
		"PGK PHP PKR PLN QAR RON RSD RUB SAR SBD SCR SDG SEK SGD SHP SLE SOS SRD SSP STN SVC SYP SZL THB TJS TMT TOP TRY TTD TWD TZS UAH " +
		"USD UYU UZS VED VES WST XCD XCG YER ZAR ZMW ZWG"
)

// CurrencyDecimals returns the number of decimals of a currency of ISO 4217, such as 2 for USD. It
// returns false if the code names none. Codes are in upper case.
func CurrencyDecimals(code string) (decimals uint8, ok bool) {
	switch {
	case len(code) != 3:
	case strings.Contains(noDecimals, code):
		return 0, true
	case strings.Contains(twoDecimals, code):
		return 2, true
	case strings.Contains(threeDecimals, code):
		return 3, true
	}
	return 0, false
}

// IsCurrency reports whether a price can be in the currency with this code.
func IsCurrency(code string) bool {
	_, ok := CurrencyDecimals(code)
	return ok && !strings.Contains(code, " ")
}
