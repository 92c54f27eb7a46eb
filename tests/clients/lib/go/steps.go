// Package clients is what the Go programs share: where the cluster is, one JSON line for each step
// (../../README.md), and the scenes that every Go client plays. What goes wrong inside a step is a
// panic, by Check and Must: the step's line tells it, and the next step begins.
package clients

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"
)

var (
	Bootstrap   = strings.Split(os.Getenv("CLIENTS_BOOTSTRAP"), ",")
	Prefix      = os.Getenv("CLIENTS_PREFIX")
	Records, _  = strconv.Atoi(os.Getenv("CLIENTS_RECORDS"))
	PlainTopic  = os.Getenv("CLIENTS_PLAIN_TOPIC")
	SplitTopic  = os.Getenv("CLIENTS_SPLIT_TOPIC")
	SignedTopic = os.Getenv("CLIENTS_SIGNED_TOPIC")
	Login       = login{os.Getenv("CLIENTS_MECHANISM"), os.Getenv("CLIENTS_USER"), os.Getenv("CLIENTS_PASSWORD"), os.Getenv("CLIENTS_TOKEN")}
	Entering    = os.Getenv("CLIENTS_STEPS") == "enter"
	wanted      = strings.Fields(os.Getenv("CLIENTS_STEPS"))
)

// login is how to log in (doors.py); no mechanism: not by SASL.
type login struct{ Mechanism, User, Password, Token string }

// TLS is nil where the listener has none.
func TLS() *tls.Config {
	path := os.Getenv("CLIENTS_CA")
	if path == "" {
		return nil
	}
	config := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	Expect(config.RootCAs.AppendCertsFromPEM(Must(os.ReadFile(path))), "%s has no certificate", path)
	if own := os.Getenv("CLIENTS_CERTIFICATE"); own != "" {
		config.Certificates = []tls.Certificate{Must(tls.LoadX509KeyPair(own, os.Getenv("CLIENTS_CERTIFICATE_KEY")))}
	}
	return config
}

// Skip, as a panic, says that the step cannot be done with this client, and why.
type Skip string

func Check(err error) {
	if err != nil {
		panic(err)
	}
}

func Must[T any](value T, err error) T {
	Check(err)
	return value
}

func Expect(good bool, what string, more ...any) {
	if !good {
		panic(fmt.Errorf(what, more...))
	}
}

func say(step string, more map[string]any) {
	words, _ := json.Marshal(more)
	name, _ := json.Marshal(step)
	fmt.Printf("{\"step\": %s, %s\n", name, words[1:])
}

// Step does one step; what the function returns is the detail. Codec and topic, when given, are what
// the driver looks up.
func Step(name, topic, codec string, do func() string) {
	if len(wanted) > 0 && !slices.Contains(wanted, name) {
		return
	}
	began, line := time.Now(), map[string]any{}
	defer func() {
		switch why := recover().(type) {
		case nil:
		case Skip:
			line = map[string]any{"skip": string(why)}
		default:
			fmt.Fprintf(os.Stderr, "%s: %v\n%s", name, why, debug.Stack())
			line["ok"], line["detail"] = false, fmt.Sprintf("%.600s", fmt.Sprint(why))
		}
		say(name, line)
	}()
	if topic != "" {
		line["topic"] = topic
	}
	if codec != "" {
		line["codec"] = codec
	}
	line["detail"] = do()
	line["ok"], line["s"] = true, float64(time.Since(began).Milliseconds()/100)/10
}

// Until calls done until it is true.
func Until(done func() bool, what string, limit time.Duration) {
	end := time.Now().Add(limit)
	for !done() {
		Expect(time.Now().Before(end), "%s: not within %v", what, limit)
		time.Sleep(20 * time.Millisecond)
	}
}

// Hurt kills the node that coordinates a group ("kill", GROUP), or starts it again ("start").
func Hurt(words ...string) string {
	command := exec.Command(os.Getenv("CLIENTS_HURT"), words...)
	command.Stderr = os.Stderr
	return strings.TrimSpace(string(Must(command.Output())))
}

// Order is a value that the contract accepts, unless the total is negative.
func Order(number, total int) []byte {
	return fmt.Appendf(nil, `{"id": "o-%d", "total": %d}`, number, total)
}
