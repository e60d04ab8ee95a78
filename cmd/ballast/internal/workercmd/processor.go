package workercmd

import (
	"github.com/hashicorp/go-hclog"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client/topup"
	"github.com/ballastdb/ballast/workers/webhook"
)

// OptionalProcessor adds the flags that name a worker's handlers to another command. open returns
// nil if they were not given. Otherwise call done after the last use.
func OptionalProcessor(flags *pflag.FlagSet, help string) (open func(hclog.Logger) (_ topup.Processor, done func(), _ error)) {
	f := &endpointFlags{
		urlFlag: "processor", variable: "BALLAST_PROCESSOR_SECRET",
		secretAdvice: "Use the secret that your top-up workers sign with, because their handlers accept no other.",
	}
	f.addFlags(flags, help)
	return func(logger hclog.Logger) (topup.Processor, func(), error) {
		if !flags.Changed(f.urlFlag) {
			return nil, func() {}, nil
		}
		endpoint, err := f.endpoint(logger)
		if err != nil {
			return nil, nil, err
		}
		return webhook.Processor{Endpoint: endpoint, Logger: logger}, endpoint.Close, nil
	}
}
