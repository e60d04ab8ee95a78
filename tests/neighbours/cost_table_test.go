package neighbours

// job is a request whose cost must not grow with the cluster. It is about the key "mine" of the
// account org in the ledger usd, whose other keys have many holds, or about the small ledger eur.
//
// text is a body or a query for a route, and protobuf's JSON for a call. A word in capitals stands
// for something that is made anew for each request: see site.fresh.
type job struct {
	text string
	// id fills the braces of a route's path. Default: mine.
	id string
	// by is who sends it. Default: the tenant of usd and eur.
	by sender
	// skip says why the request is not measured.
	skip string
}

type sender int

const (
	tenant sender = iota
	operator
)

const (
	wholeState = "its job is the whole state or log"
	oneChange  = "it changes the cluster, and reads no books"
	allBooks   = "it reads all accounts, and all entries since its period began"
	testClock  = "only a test cluster has it"

	debit = `{"account": "mine", "amount": "0.01"}`
	ops   = `{"operations": [{"id": "ID", "attempt": 1, "debit": {"account": "mine", "amount": 1}}]}`
	month = `"period": {"month": "MONTH"}`
)

// jobs has a row for every route of docs/openapi.json, and for every call of ballast.v1.
var jobs = map[string]job{
	"POST /v1/ledgers":                       {text: `{"name": "NAME", "asset": "USD", "scale": 2}`, by: operator},
	"GET /v1/ledgers":                        {},
	"POST /v1/ledgers/{ledger}/limits":       {id: "usd", text: `{"debt_limit": "NUMBER"}`, by: operator},
	"GET /v1/ledgers/{ledger}/codes":         {id: "eur"},
	"POST /v1/ledgers/{ledger}/codes":        {id: "usd", text: `{"code": NUMBER, "name": "NAME"}`},
	"POST /v1/ledgers/{ledger}/codes/rename": {id: "usd", text: `{"name": "CODE", "new_name": "NAME"}`},
	"GET /v1/ledgers/{ledger}/report":        {id: "eur", text: "?month=MONTH"},
	"GET /v1/ledgers/{ledger}/revenue":       {skip: allBooks},

	"POST /v1/accounts":                         {text: `{"account": "NAME", "ledger": "usd"}`, by: operator},
	"GET /v1/accounts":                          {text: "?ledger=eur"},
	"GET /v1/accounts/{id}":                     {id: "org"},
	"GET /v1/balances":                          {text: "?ids=mine&ids=org"},
	"POST /v1/accounts/{account}/limits":        {id: "org", text: `{"floor": "-1"}`},
	"POST /v1/accounts/{account}/frozen":        {text: `{"frozen": false}`},
	"POST /v1/accounts/{account}/labels":        {text: `{"labels": {"plan": "NAME"}}`},
	"POST /v1/accounts/{account}/caps":          {text: `{"caps": []}`},
	"POST /v1/accounts/{account}/caps/extra":    {id: "eva", text: `{"period": "day", "amount": "1"}`},
	"GET /v1/accounts/{account}/spenders":       {id: "quiet", text: "?month=MONTH"},
	"GET /v1/accounts/{account}/budget":         {},
	"GET /v1/accounts/{account}/children":       {id: "org"},
	"POST /v1/accounts/{account}/low-balance":   {id: "org", text: `{"threshold": "1"}`},
	"POST /v1/accounts/{account}/close":         {id: "KEY"},
	"GET /v1/accounts/{account}/statement":      {id: "quiet"},
	"GET /v1/accounts/{account}/past-balance":   {id: "org", text: "?time=2200-01-01T00:00:00Z"},
	"GET /v1/accounts/{account}/usage":          {id: "quiet", text: "?month=MONTH"},
	"GET /v1/accounts/{account}/activity":       {id: "quiet"},
	"GET /v1/accounts/{account}/refusals":       {},
	"GET /v1/accounts/{account}/holds":          {id: "quiet"},
	"GET /v1/accounts/{account}/grants":         {id: "eva", text: "?all=true"},
	"POST /v1/accounts/{account}/allowance":     {id: "ACCOUNT", text: `{"amount": "1", "every": "month"}`},
	"GET /v1/accounts/{account}/allowance":      {id: "eva"},
	"GET /v1/accounts/{account}/allowances":     {id: "eva"},
	"POST /v1/accounts/{account}/top-up-policy": {id: "ACCOUNT", text: `{"threshold": "1", "amount": "5"}`},
	"GET /v1/accounts/{account}/top-up-policy":  {id: "eva"},

	"GET /v1/accounts/{account}/reference-total":  {id: "quiet", text: "?reference=HOLD"},
	"GET /v1/accounts/{account}/reference-totals": {id: "quiet", text: "?month=MONTH"},
	"GET /v1/accounts/{account}/history":          {id: "quiet"},

	"POST /v1/accounts/{account}/reference-refund":         {id: "mine", text: `{"reference": "CHARGE"}`},
	"POST /v1/accounts/{account}/reference-refund/preview": {id: "mine", text: `{"reference": "CHARGE"}`},

	"POST /v1/credits":         {text: `{"account": "org", "amount": "1"}`},
	"POST /v1/debits":          {text: debit},
	"POST /v1/charges":         {text: debit},
	"POST /v1/transfers":       {text: `{"debit_account": "org", "credit_account": "ACCOUNT", "amount": "1"}`},
	"POST /v1/partial-debits":  {text: `{"debit_account": "mine", "amount": "1"}`},
	"POST /v1/bounded-changes": {text: `{"account": "org", "amount": "-1", "bound": "0"}`},
	"POST /v1/reversals":       {text: `{"sequence": ENTRY}`},
	"POST /v1/payouts":         {text: `{"account": "org", "amount": "0.01"}`},
	"POST /v1/write-offs":      {text: `{"account": "debtor", "amount": "0.01"}`},
	"POST /v1/refunds":         {text: `{"charge": "CHARGE"}`},
	"POST /v1/chargebacks":     {text: `{"payment": "GRANT"}`},
	"POST /v1/groups":          {text: `{"operations": [{"create_account": {"account": "NAME", "ledger": "usd"}}, {"debit": ` + debit + `}]}`},
	"POST /v1/preview":         {text: `{"operations": [{"create_account": {"account": "NAME", "ledger": "usd"}}, {"debit": ` + debit + `}]}`},
	"POST /v1/batch": {
		text: `{"requests": [{"path": "/v1/accounts", "key": "ID", "body": {"account": "NAME", "ledger": "usd"}}]}`, by: operator,
	},

	"POST /v1/holds":                 {text: debit},
	"GET /v1/holds/{id}":             {id: "HOLD"},
	"POST /v1/holds/{hold}/capture":  {id: "HOLD"},
	"POST /v1/holds/{hold}/void":     {id: "HOLD"},
	"POST /v1/holds/{hold}/extend":   {id: "HOLD", text: `{"timeout": "2h"}`},
	"POST /v1/grants":                {text: `{"account": "ACCOUNT", "amount": "1"}`},
	"GET /v1/grants/{id}":            {id: "GRANT"},
	"POST /v1/grants/{grant}/extend": {id: "GRANT", text: `{"expires_in": "30d"}`},
	"POST /v1/grants/{grant}/revoke": {id: "GRANT"},

	"GET /v1/operations/{id}":          {id: "HOLD"},
	"GET /v1/entries/{sequence}":       {id: "ENTRY"},
	"GET /v1/find":                     {text: "?text=HOLD"},
	"GET /v1/top-ups":                  {text: "?page_size=5", by: operator},
	"GET /v1/top-ups/{id}":             {id: "TOPUP"},
	"POST /v1/top-ups/lease":           {text: `{"worker": "DUE"}`, by: operator},
	"POST /v1/top-ups/{top_up}/settle": {id: "TOPUP", text: `{"outcome": "succeeded", "lease": 1, "reference": "NAME"}`},
	"GET /v1/clock":                    {},
	"POST /v1/clock/advance":           {skip: testClock},
	"GET /v1/feed":                     {text: "?ledger=eur&from_now=true"},

	"MoneyService.Submit":              {text: ops},
	"MoneyService.SubmitStream":        {text: ops},
	"MoneyService.GetAccounts":         {text: `{"ids": ["mine", "org"]}`},
	"MoneyService.ListAccounts":        {text: `{"pageSize": 5}`, by: operator},
	"MoneyService.GetStatement":        {text: `{"account": "org"}`},
	"MoneyService.GetPastBalance":      {text: `{"account": "org", "sequence": ENTRY}`},
	"MoneyService.GetOperation":        {text: `{"id": "ID"}`},
	"MoneyService.GetHold":             {text: `{"id": "HOLD"}`},
	"MoneyService.ListHolds":           {text: `{"account": "quiet"}`},
	"MoneyService.LeaseTopUps":         {text: `{"worker": "DUE", "limit": 1, "timeout": 60000000000}`, by: operator},
	"MoneyService.GetTopUp":            {text: `{"id": "TOPUP"}`},
	"MoneyService.ListTopUps":          {text: `{"pageSize": 5}`, by: operator},
	"MoneyService.GetTopUpPolicy":      {text: `{"account": "eva"}`},
	"MoneyService.ListLedgers":         {text: `{"name": "eur"}`, by: operator},
	"MoneyService.Watch":               {text: `{"fromNow": true, "filter": {"accounts": ["eva"]}}`},
	"SupportService.GetRefusals":       {text: `{"account": "mine"}`},
	"SupportService.FindEntries":       {text: `{"text": "HOLD"}`},
	"EntryService.GetEntry":            {text: `{"sequence": ENTRY}`},
	"StatementService.FilterStatement": {text: `{"statement": {"account": "quiet"}, "code": "7"}`},

	"CodeService.NameCode":   {text: `{"ledger": "usd", "code": NUMBER, "name": "NAME"}`},
	"CodeService.RenameCode": {text: `{"ledger": "usd", "name": "CODE", "newName": "NAME"}`},
	"CodeService.ListCodes":  {text: `{"ledger": "eur"}`},

	"CreditService.GetGrant":     {text: `{"id": "GRANT"}`},
	"CreditService.ListGrants":   {text: `{"account": "eva"}`},
	"CreditService.GetAllowance": {text: `{"account": "eva"}`},
	"CreditService.GetBudget":    {text: `{"account": "mine"}`},
	"CreditService.ListChildren": {text: `{"account": "org"}`},

	"PreviewService.Preview":          {text: ops},
	"AllowanceService.ListAllowances": {text: `{"account": "eva"}`},
	"SpenderService.ListSpenders":     {text: `{"account": "quiet", ` + month + `}`},

	"ReferenceService.GetReferenceTotal":   {text: `{"account": "quiet", "reference": "HOLD"}`},
	"ReferenceService.ListReferenceTotals": {text: `{"account": "quiet", ` + month + `}`},

	"CustomerService.ListHistory": {text: `{"account": "quiet"}`},

	"CustomerService.RefundReference":        {text: `{"account": "mine", "reference": "CHARGE", "id": "ID"}`},
	"CustomerService.PreviewReferenceRefund": {text: `{"account": "mine", "reference": "CHARGE"}`},

	"BooksService.ExportAccounts":  {text: `{"ledger": "eur"}`},
	"BooksService.ExportEntries":   {text: `{"ledger": "eur", "untilSequence": 100}`},
	"ReportService.GetUsage":       {text: `{"account": "quiet", ` + month + `}`},
	"ReportService.ExportReport":   {text: `{"ledger": "eur", ` + month + `}`},
	"ReportService.ExportBalances": {text: `{"ledger": "eur"}`},
	"RevenueService.ExportRevenue": {skip: allBooks},

	"RestoreService.GetPrecautions": {by: operator},
	"RestoreService.AllowWorkers":   {skip: oneChange},
	"RestoreService.SetLostNumbers": {skip: oneChange},

	"StaffService.GetDailyLimit": {skip: "it reads one record"},
	"StaffService.SetDailyLimit": {skip: oneChange},

	"ClockService.GetClock":     {},
	"ClockService.AdvanceClock": {skip: testClock},
	"SinkService.ListSinks":     {by: operator},
	"SinkService.SaveSink":      {skip: oneChange},
	"SinkService.DeleteSink":    {skip: oneChange},
	"TokenService.ListTokens":   {by: operator},
	"TokenService.CreateToken":  {skip: oneChange},
	"TokenService.ConfirmToken": {skip: oneChange},
	"TokenService.RevokeToken":  {skip: oneChange},

	"TokenRenewalService.RenewToken": {skip: oneChange},
	"WorkerService.ReportWorker":     {skip: oneChange},
	"WorkerService.ListWorkers":      {by: operator},

	"OperatorService.Status":              {},
	"OperatorService.GetSettings":         {},
	"OperatorService.GetSettingsHistory":  {},
	"OperatorService.GetAudit":            {by: operator},
	"OperatorService.GetRedisScripts":     {by: operator},
	"OperatorService.SetSettings":         {skip: oneChange},
	"OperatorService.Bootstrap":           {skip: oneChange},
	"OperatorService.AddMember":           {skip: oneChange},
	"OperatorService.PromoteMember":       {skip: oneChange},
	"OperatorService.RemoveMember":        {skip: oneChange},
	"OperatorService.TransferLeadership":  {skip: oneChange},
	"OperatorService.RaiseClusterVersion": {skip: oneChange},
	"OperatorService.MendClock":           {skip: oneChange},
	"OperatorService.TakeSnapshot":        {skip: wholeState},
	"OperatorService.InspectSnapshot":     {skip: wholeState},
	"OperatorService.Backup":              {skip: wholeState},
	"OperatorService.Examine":             {skip: wholeState},
	"OperatorService.CollectDebug":        {skip: wholeState},
	"HistoryService.ListHistoryHoles":     {by: operator},
	"HistoryService.GetHistoryLoss":       {skip: oneChange},
	"HistoryService.AcceptHistoryLoss":    {skip: oneChange},
	"HistoryService.FillHistory":          {skip: wholeState},
	"ArchiveService.ReadLog":              {skip: wholeState},
	"ArchiveService.ReadSnapshot":         {skip: wholeState},
}
