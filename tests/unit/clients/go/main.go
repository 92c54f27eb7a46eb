// The Go helper against the shared vectors: main FOLDER (governance/clients).
package main

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"writ/sign"
)

type record struct {
	Topic      string
	Key, Value *string
	Headers    [][2]*string
}

type vector struct {
	Name, Kid, Jti, Header, Status string
	Iat                            int64
	Sh                             []string
	Exact, Lax                     bool
	Record                         record
}

type keys map[string][]byte

func (k keys) find(kid string, _ time.Time) ed25519.PublicKey { return k[kid] }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func plain(text *string) []byte {
	if text == nil {
		return nil
	}
	return must(base64.StdEncoding.DecodeString(*text))
}

func (r record) plain() sign.Record {
	made := sign.Record{Topic: r.Topic, Key: plain(r.Key), Value: plain(r.Value)}
	for _, h := range r.Headers {
		made.Headers = append(made.Headers, sign.RecordHeader{Key: *h[0], Value: plain(h[1])})
	}
	return made
}

func status(signature []byte, r sign.Record, known keys) string {
	_, err := sign.Verify(signature, r, known.find)
	if refused := (*sign.Refused)(nil); errors.As(err, &refused) {
		return refused.Code
	}
	return "ok"
}

func main() {
	var vectors struct {
		Keys           []struct{ Kid, Seed, Public string }
		Accept, Refuse []vector
		Threats        []vector `json:"group_threats"`
		Groups         []struct {
			Name, Kid        string
			Iat              int64
			Sh, Jti, Headers []string
			Records          []record
		}
	}
	if err := json.Unmarshal(must(os.ReadFile(filepath.Join(os.Args[1], "vectors.json"))), &vectors); err != nil {
		panic(err)
	}
	checks, known, signers := 0, keys{}, map[string]*sign.Signer{}
	same := func(name, got, want string) {
		if checks++; got != want {
			panic(fmt.Sprintf("%s: %s, not %s", name, got, want))
		}
	}
	for _, k := range vectors.Keys {
		known[k.Kid] = must(base64.RawURLEncoding.DecodeString(k.Public))
		signers[k.Kid] = sign.New(k.Kid, must(base64.RawURLEncoding.DecodeString(k.Seed)))
	}
	for _, v := range vectors.Accept {
		same(v.Name, status([]byte(v.Header), v.Record.plain(), known), "ok")
		same(v.Name, status([]byte(v.Header), v.Record.plain(), nil), "key-unknown")
		if v.Exact {
			jti := must(base64.RawURLEncoding.DecodeString(v.Jti))
			same(v.Name, string(must(signers[v.Kid].SignAt(v.Record.plain(), v.Sh, time.UnixMilli(v.Iat), jti))), v.Header)
		}
	}
	for _, v := range append(vectors.Refuse, vectors.Threats...) {
		if got := status([]byte(v.Header), v.Record.plain(), known); !v.Lax || got != "ok" {
			same(v.Name, got, v.Status)
		}
	}
	r := sign.Record{Topic: "t", Value: []byte("v"), Headers: []sign.RecordHeader{{Key: "a", Value: []byte("1")}}}
	one, two := must(signers["shop/main"].Sign(r, "a")), must(signers["shop/main"].Sign(r, "a"))
	same("its own", status(one, r, known), "ok")
	for _, g := range vectors.Groups {
		var records []sign.Record
		var jti [][]byte
		for i := range g.Records {
			records, jti = append(records, g.Records[i].plain()), append(jti, must(base64.RawURLEncoding.DecodeString(g.Jti[i])))
		}
		made := must(signers[g.Kid].SignManyAt(records, g.Sh, time.UnixMilli(g.Iat), jti))
		for i, header := range g.Headers {
			same(g.Name, string(made[i]), header)
			same(g.Name, must(sign.Verify(made[i], records[i], known.find)).Jti, g.Jti[i])
		}
	}
	many, ids := make([]sign.Record, sign.GroupMax+1), map[string]bool{}
	for i, header := range must(signers["shop/main"].SignMany(many)) {
		ids[must(sign.Verify(header, many[i], known.find)).Jti] = true
	}
	if bytes.Equal(one, two) || checks < 220 || len(ids) != len(many) {
		panic(fmt.Sprintf("two signatures alike, or too few vectors: %d", checks))
	}
	refusals(same)
	fmt.Println(checks, "checks")
}

func refusals(same func(name, got, want string)) {
	var told struct {
		Cases []struct {
			sign.Refusal
			Number, Together int
			Message          string
			Retry            bool
		}
	}
	if err := json.Unmarshal(must(os.ReadFile(filepath.Join(os.Args[1], "refusals.json"))), &told); err != nil {
		panic(err)
	}
	for _, c := range told.Cases {
		got := sign.RefusalOf(c.Number, c.Message, c.Together)
		same(c.Message, fmt.Sprintf("%+v %v", got, got.Action.Retry()), fmt.Sprintf("%+v %v", c.Refusal, c.Retry))
	}
	if len(told.Cases) < 20 {
		panic("too few refusals")
	}
}
