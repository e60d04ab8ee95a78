// Package balancers tests the files of deploy/balancers with the real HAProxy and nginx. Silent
// members are tested in tests/sdk.
package balancers
