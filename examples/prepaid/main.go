// Command prepaid counts the words of texts for prepaid customers, for a cent each and at most a
// dollar:
//
//	BALLAST_ENDPOINTS=127.0.0.1:7401 go run ./examples/prepaid &
//	curl --data 'to be or not to be' localhost:8080/count/alice
package main

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"github.com/ballastdb/ballast/client"
)

func count(money *client.Client, w http.ResponseWriter, r *http.Request) {
	words := 0
	err := money.ChargeUsage(r.Context(), r.PathValue("customer"), 100, func() (cents int64, err error) {
		text, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 1<<20))
		words = len(strings.Fields(string(text)))
		return int64(min(words, 100)), err
	})
	if errors.Is(err, client.ErrInsufficientFunds) {
		http.Error(w, "Your balance is too low. Please top up.", http.StatusPaymentRequired)
	} else if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	} else {
		fmt.Fprintln(w, words)
	}
}

func main() {
	money, err := client.New([]string{os.Getenv("BALLAST_ENDPOINTS")})
	if err == nil {
		http.HandleFunc("POST /count/{customer}", func(w http.ResponseWriter, r *http.Request) { count(money, w, r) })
		err = http.ListenAndServe("127.0.0.1:8080", nil)
	}
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}
