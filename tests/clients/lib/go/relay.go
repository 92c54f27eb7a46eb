package clients

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
)

// RelayTopic is set if the program is only to relay the values of its input (../../README.md).
var RelayTopic = os.Getenv("CLIENTS_RELAY_TOPIC")

// Defaults is set if the relaying producer is to have no setting but its address and login.
var Defaults = os.Getenv("CLIENTS_DEFAULTS") != ""

// Relay passes the values of each line to send, which returns an error or nil for each.
func Relay(send func(values [][]byte) []error) {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		outcomes := "relayed"
		for _, err := range send(bytes.Fields(bytes.Clone(lines.Bytes()))) {
			if err == nil {
				outcomes += " stored"
				continue
			}
			fmt.Fprintln(os.Stderr, lines.Text(), err)
			outcomes += " failed"
		}
		fmt.Println(outcomes)
	}
}
