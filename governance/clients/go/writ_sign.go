// Package sign signs and verifies Kafka records for Writ (docs/reference/signatures.md): one detached JWS in the
// record header named Header. Keys finds the keys of a cluster and verifies with them, RefusalOf says what to do
// about a refused record. Fetch the module or copy writ_sign.go; needs nothing but Go (1.19 or later).
// SPDX-License-Identifier: Apache-2.0
//
//	signer, err := sign.Load("shop.key") // made by `writ key new --out`
//	record := sign.Record{Topic: "shop.orders", Key: key, Value: value,
//		Headers: []sign.RecordHeader{{Key: "tenant", Value: tenant}}}
//	signature, err := signer.Sign(record, "tenant")
//	// produce it with one more header: sign.Header, signature
//
// Sign when sending: the broker compares the signature's time with its own.
package sign

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"time"
	"unicode/utf8"
)

// Header is the name of the record header that carries the signature.
const Header = "x-jws-signature"

// GroupMax is the largest number of records that one signature covers.
const GroupMax = 1024

// Record is what a signature binds, as it is given to the Kafka client. A nil Key or Value is null, an
// empty one is not.
type Record struct {
	Topic      string
	Key, Value []byte
	Headers    []RecordHeader // in the order of the record
}

// RecordHeader is one header of a record; a nil Value is null.
type RecordHeader struct {
	Key   string
	Value []byte
}

// Protected is the signed head of a signature. In a group signature, Jti and Ctx come from the record's proof.
type Protected struct {
	Alg  string   `json:"alg"`
	B64  bool     `json:"b64"`
	Crit []string `json:"crit"`
	Kid  string   `json:"kid"` // "<producer>/<key>"
	Iat  int64    `json:"iat"` // ms since 1970
	Jti  string   `json:"jti"`
	Ctx  string   `json:"ctx"`
	Sh   []string `json:"sh,omitempty"` // headers that it covers
}

// Refused says why a signature does not hold. Code: malformed, algorithm, key-unknown, context or invalid.
type Refused struct{ Code, Why string }

func (r *Refused) Error() string { return r.Code + ": " + r.Why }

var (
	base64url = base64.RawURLEncoding.Strict()
	shape     = regexp.MustCompile(`^([A-Za-z0-9_-]+)\.\.([A-Za-z0-9_-]{86})(?:~([A-Za-z0-9_-]{62,488}))?$`)
)

func lp(to io.Writer, text []byte) {
	size := uint32(len(text))
	if text == nil {
		size = 0xffffffff
	}
	binary.Write(to, binary.BigEndian, size)
	to.Write(text)
}

// context is the SHA-256 over topic, key, null-ness and the covered headers.
func (r *Record) context(cover []string) []byte {
	sum := sha256.New()
	io.WriteString(sum, "ctx1")
	lp(sum, []byte(r.Topic))
	lp(sum, r.Key)
	binary.Write(sum, binary.BigEndian, r.Value == nil)
	for _, name := range cover {
		var values bytes.Buffer
		count := uint32(0)
		for _, header := range r.Headers {
			if header.Key == name {
				lp(&values, header.Value)
				count++
			}
		}
		lp(sum, []byte(name))
		binary.Write(sum, binary.BigEndian, count)
		sum.Write(values.Bytes())
	}
	return sum.Sum(nil)
}

func message(head string, value []byte) []byte { return append([]byte(head+"."), value...) }

// Signer signs with one key; it may be used by several goroutines.
type Signer struct {
	Kid string
	key ed25519.PrivateKey
}

// New takes the 32 bytes of a secret key.
func New(kid string, seed []byte) *Signer { return &Signer{kid, ed25519.NewKeyFromSeed(seed)} }

// Load reads a JWK (RFC 8037) such as `writ key new --out FILE` writes.
func Load(path string) (*Signer, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var jwk struct{ Kty, Crv, Kid, D string }
	if err := json.Unmarshal(text, &jwk); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	seed, err := base64url.DecodeString(jwk.D)
	if err != nil || jwk.Kty != "OKP" || jwk.Crv != "Ed25519" || len(seed) != ed25519.SeedSize {
		return nil, fmt.Errorf("%s is not a secret Ed25519 key (JWK, kty OKP)", path)
	}
	return New(jwk.Kid, seed), nil
}

// Sign returns the value of the header. cover names headers that the signature binds.
func (s *Signer) Sign(r Record, cover ...string) ([]byte, error) {
	jti := make([]byte, 12)
	if _, err := rand.Read(jti); err != nil {
		return nil, err
	}
	return s.SignAt(r, cover, time.Now(), jti)
}

// SignAt is Sign with a time and an id (12 bytes, never the same twice) of the caller's.
func (s *Signer) SignAt(r Record, cover []string, at time.Time, jti []byte) ([]byte, error) {
	return s.jws(Protected{Alg: "EdDSA", Crit: []string{"b64"}, Kid: s.Kid, Iat: at.UnixMilli(),
		Jti: base64url.EncodeToString(jti), Ctx: base64url.EncodeToString(r.context(cover)), Sh: cover}, r.Value)
}

// SignMany returns the value of the header for each record, with one signature for every GroupMax records. The
// contracts need `signing.groups: allow`.
func (s *Signer) SignMany(records []Record, cover ...string) ([][]byte, error) {
	random, jti := make([]byte, 12*len(records)), make([][]byte, len(records))
	if _, err := rand.Read(random); err != nil {
		return nil, err
	}
	for i := range jti {
		jti[i] = random[12*i : 12*i+12]
	}
	return s.SignManyAt(records, cover, time.Now(), jti)
}

// SignManyAt is SignMany with a given time and given ids, 12 bytes for each record.
func (s *Signer) SignManyAt(records []Record, cover []string, at time.Time, jti [][]byte) ([][]byte, error) {
	good := len(jti) == len(records)
	for _, one := range jti {
		good = good && len(one) == 12
	}
	if !good {
		return nil, errors.New("jti must have 12 bytes for each record")
	}
	made := make([][]byte, 0, len(records))
	for first := 0; first < len(records); first += GroupMax {
		var proofs, nodes [][]byte
		for i := 0; i < GroupMax && first+i < len(records); i++ {
			r := &records[first+i]
			proof := bytes.Join([][]byte{{byte(i >> 8), byte(i)}, jti[first+i], r.context(cover)}, nil)
			proofs, nodes = append(proofs, proof), append(nodes, treeHash(0, proof[2:], r.Value))
		}
		jws, err := s.jws(groupProtected{"EdDSA", false, []string{"b64", "leaves"}, s.Kid, at.UnixMilli(),
			len(proofs), cover}, buildTree(nodes, proofs))
		if err != nil {
			return nil, err
		}
		for _, proof := range proofs {
			made = append(made, []byte(string(jws)+"~"+base64url.EncodeToString(proof)))
		}
	}
	return made, nil
}

type groupProtected struct {
	Alg    string   `json:"alg"`
	B64    bool     `json:"b64"`
	Crit   []string `json:"crit"`
	Kid    string   `json:"kid"`
	Iat    int64    `json:"iat"`
	Leaves int      `json:"leaves"`
	Sh     []string `json:"sh,omitempty"`
}

// treeHash hashes a leaf (prefix 0) or an inner node (prefix 1), as in RFC 9162, section 2.1.
func treeHash(prefix byte, first, second []byte) []byte {
	sum := sha256.New()
	sum.Write([]byte{prefix})
	sum.Write(first)
	sum.Write(second)
	return sum.Sum(nil)
}

// buildTree appends the path of each leaf to its proof, and returns the root.
func buildTree(nodes, proofs [][]byte) []byte {
	for level := 0; len(nodes) > 1; level++ {
		for i := range proofs {
			if sibling := (i >> level) ^ 1; sibling < len(nodes) {
				proofs[i] = append(proofs[i], nodes[sibling]...)
			}
		}
		var next [][]byte
		for i := 0; i+1 < len(nodes); i += 2 {
			next = append(next, treeHash(1, nodes[i], nodes[i+1]))
		}
		nodes = append(next, nodes[2*len(next):]...)
	}
	return nodes[0]
}

// rootOf returns the root that the proof leads to, or nil if the proof does not fit a group of this size.
func rootOf(leaves int, proof, value []byte) []byte {
	index, path := int(binary.BigEndian.Uint16(proof)), proof[46:]
	if index >= leaves || leaves > GroupMax {
		return nil
	}
	node := treeHash(0, proof[2:46], value)
	for last := leaves - 1; last > 0; index, last = index>>1, last>>1 {
		switch {
		case index^1 > last: // a node without a sibling moves up unchanged
		case len(path) < 32:
			return nil
		case index&1 == 1:
			node, path = treeHash(1, path[:32], node), path[32:]
		default:
			node, path = treeHash(1, node, path[:32]), path[32:]
		}
	}
	if len(path) > 0 {
		return nil
	}
	return node
}

func (s *Signer) jws(members any, payload []byte) ([]byte, error) {
	var text bytes.Buffer
	out := json.NewEncoder(&text)
	out.SetEscapeHTML(false)
	if err := out.Encode(members); err != nil {
		return nil, err
	}
	protected := bytes.TrimSuffix(text.Bytes(), []byte("\n"))
	if len(protected) > 512 {
		return nil, errors.New("key id and covered header names are too long")
	}
	head := base64url.EncodeToString(protected)
	signature := ed25519.Sign(s.key, message(head, payload))
	return []byte(head + ".." + base64url.EncodeToString(signature)), nil
}

func refuse(code, format string, more ...any) error {
	return &Refused{code, fmt.Sprintf(format, more...)}
}

// decode returns the protected header and the payload that is signed: the value, or the root of its group.
func decode(text, proof, value []byte) (*Protected, []byte, error) {
	p, found := &Protected{B64: true}, map[string]json.RawMessage{} // not by p alone: it takes ALG for alg
	if json.Unmarshal(text, &found) != nil || found == nil || len(text) > 512 || !utf8.Valid(text) {
		return nil, nil, refuse("malformed", "the protected header is no object of at most 512 bytes")
	}
	if json.Unmarshal(found["alg"], &p.Alg) == nil && p.Alg != "EdDSA" && p.Alg != "Ed25519" {
		return nil, nil, refuse("algorithm", "%s", p.Alg)
	}
	good, payload, crit := true, value, `["b64"]`
	if len(proof) > 0 {
		var leaves int
		good = found["jti"] == nil && found["ctx"] == nil && json.Unmarshal(found["leaves"], &leaves) == nil
		if payload = rootOf(leaves, proof, value); payload == nil {
			return nil, nil, refuse("malformed", "the protected header does not match the proof")
		}
		crit = `["b64" "leaves"]`
		found["jti"] = []byte(`"` + base64url.EncodeToString(proof[2:14]) + `"`)
		found["ctx"] = []byte(`"` + base64url.EncodeToString(proof[14:46]) + `"`)
	}
	for name, to := range map[string]any{"alg": &p.Alg, "b64": &p.B64, "crit": &p.Crit, "kid": &p.Kid,
		"iat": &p.Iat, "jti": &p.Jti, "ctx": &p.Ctx, "sh": &p.Sh} {
		value, here := found[name]
		good = good && (here || name == "sh") &&
			(!here || string(value) != "null" && json.Unmarshal(value, to) == nil)
	}
	covered := map[string]bool{}
	for _, name := range p.Sh {
		covered[name] = true
	}
	if !good || p.B64 || fmt.Sprintf("%q", p.Crit) != crit || p.Kid == "" || len(p.Kid) > 128 ||
		p.Iat < 0 || p.Iat >= 1<<53 || len(p.Jti) != 16 || len(p.Ctx) != 43 || len(p.Sh) > 16 ||
		len(covered) != len(p.Sh) {
		return nil, nil, refuse("malformed", "a member of the protected header is missing or wrong")
	}
	return p, payload, nil
}

// Verify returns the signature's protected header, or a *Refused. find returns the public key that was
// valid under that id at that time, or nil.
func Verify(signature []byte, r Record, find func(kid string, at time.Time) ed25519.PublicKey) (*Protected, error) {
	parts := shape.FindSubmatch(signature)
	if parts == nil || len(signature) > 1536 {
		return nil, refuse("malformed", "not a detached JWS: protected..signature")
	}
	text, err := base64url.DecodeString(string(parts[1]))
	signed, err2 := base64url.DecodeString(string(parts[2]))
	proof, err3 := base64url.DecodeString(string(parts[3]))
	if err != nil || err2 != nil || err3 != nil {
		return nil, refuse("malformed", "not base64url")
	}
	p, payload, err := decode(text, proof, r.Value)
	if err != nil {
		return nil, err
	}
	for _, member := range []string{p.Jti, p.Ctx} {
		if plain, err := base64url.DecodeString(member); err != nil || base64url.EncodeToString(plain) != member {
			return nil, refuse("malformed", "not base64url")
		}
	}
	key := find(p.Kid, time.UnixMilli(p.Iat))
	if key == nil {
		return nil, refuse("key-unknown", "%s", p.Kid)
	}
	if p.Ctx != base64url.EncodeToString(r.context(p.Sh)) {
		return nil, refuse("context", "made for another topic, key or header value")
	}
	if !ed25519.Verify(key, message(string(parts[1]), payload), signed) {
		return nil, refuse("invalid", "does not fit the value and the key")
	}
	return p, nil
}
