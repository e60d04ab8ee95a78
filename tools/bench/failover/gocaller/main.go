// Command gocaller makes a credit for each line of its input, and then prints a line. ballastbench
// failover builds it with the Go library of any checkout. Its arguments are an account, and the
// addresses of the members or of a load balancer.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"slices"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/client"
)

func main() {
	account, addresses := os.Args[1], os.Args[2:]
	// A caller behind a load balancer cannot reach the leader's own address.
	firewall := grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
		if !slices.Contains(addresses, address) {
			return nil, errors.New("only the given addresses are reachable")
		}
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	})
	c, err := client.New(addresses, client.WithDialOptions(firewall), client.WithoutChargesDir(),
		client.WithToken(os.Getenv("BALLAST_CA"), client.Token(os.Getenv("BALLAST_TOKEN"))))
	if err != nil {
		log.Fatal(err)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		if _, err := c.Credit(context.Background(), account, 1); err != nil {
			log.Fatal(err)
		}
		fmt.Println()
	}
}
