// See ../run.
package main

import (
	"fmt"
	"os"
	"time"

	"writ/sign"
)

func main() {
	record := sign.Record{Topic: "shop.orders", Value: []byte("v"),
		Headers: []sign.RecordHeader{{Key: sign.Header, Value: []byte(os.Args[2])}}}
	for _, file := range os.Args[3:] {
		keys := &sign.Keys{Servers: os.Args[1:2], Timeout: time.Minute}
		if file != "-" {
			keys.CAFile = file
		}
		if signed, err := keys.Verify(record); err == nil {
			fmt.Println(signed.Kid)
		} else {
			fmt.Println("failed")
		}
	}
}
