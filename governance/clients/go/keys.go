package sign

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"
)

// ErrKeysUnavailable means that no node told the keys: nothing is known of the signature. Try again later.
var ErrKeysUnavailable = errors.New("the cluster's keys are unavailable")

// Keys verifies records with the public keys that a cluster has. It may be used by several goroutines; set its
// fields before.
//
//	keys := &sign.Keys{Servers: []string{"http://broker-1:9192"}}
//	signed, err := keys.Verify(record) // signed.Kid says who wrote it
type Keys struct {
	Servers []string      // admin addresses of one node or several; the first that answers counts
	Token   string        // "": none
	MaxAge  time.Duration // a revocation is seen after this time at the latest, a new key at once; 0: a minute
	Timeout time.Duration // for each server; 0: 5 s
	Most    int           // the keys of so many producers are kept; 0: 1000
	CAFile  string        // a PEM file with the authorities to trust for https://; "": the system's

	lock   sync.Mutex
	client *http.Client
	known  map[string]*producer
}

type producer struct {
	keys          map[string]publicKey
	asked, missed time.Time // missed: when it was asked again for a key that was not there
}

type publicKey struct {
	ID        string     `json:"id"`
	PublicKey string     `json:"public_key"`
	NotBefore *time.Time `json:"not_before"`
	NotAfter  *time.Time `json:"not_after"`
	RevokedAt *time.Time `json:"revoked_at"`
}

const answerMax = 1 << 20

var kidShape = regexp.MustCompile(`^([A-Za-z0-9_.-]+)/([A-Za-z0-9_.-]+)$`)

func or[T comparable](value, standard T) T {
	var zero T
	if value == zero {
		return standard
	}
	return value
}

// Verify judges a record as a consumer got it, with its signature among its headers. It returns the signature's
// protected header: Kid says who wrote the record, Iat when. The error is a *Refused, whose Code may also be
// missing, duplicate, key-inactive or key-revoked, or wraps ErrKeysUnavailable.
func (k *Keys) Verify(r Record) (*Protected, error) {
	var signatures [][]byte
	for _, header := range r.Headers {
		if header.Key == Header {
			signatures = append(signatures, header.Value)
		}
	}
	if len(signatures) == 0 {
		return nil, refuse("missing", "no header %s", Header)
	}
	if len(signatures) > 1 {
		return nil, refuse("duplicate", "%d headers %s", len(signatures), Header)
	}
	var why error
	signed, err := Verify(signatures[0], r, func(kid string, at time.Time) (key ed25519.PublicKey) {
		key, why = k.find(kid, at)
		return key
	})
	if why != nil {
		return nil, why
	}
	return signed, err
}

func (k *Keys) find(kid string, at time.Time) (ed25519.PublicKey, error) {
	parts := kidShape.FindStringSubmatch(kid)
	if parts == nil || parts[1] == "." || parts[1] == ".." {
		return nil, nil
	}
	key, found, err := k.key(parts[1], parts[2])
	switch {
	case err != nil || !found:
		return nil, err
	case key.RevokedAt != nil && !at.Before(*key.RevokedAt):
		return nil, refuse("key-revoked", "%s was revoked before this was signed", kid)
	case key.NotBefore != nil && at.Before(*key.NotBefore), key.NotAfter != nil && at.After(*key.NotAfter):
		return nil, refuse("key-inactive", "%s was not valid when this was signed", kid)
	}
	return base64url.DecodeString(key.PublicKey)
}

func (k *Keys) key(name, id string) (publicKey, bool, error) {
	k.lock.Lock()
	defer k.lock.Unlock()
	now := time.Now()
	known := k.known[name]
	var err error
	if known == nil || now.Sub(known.asked) >= or(k.MaxAge, time.Minute) {
		known, err = k.ask(name, now, time.Time{})
	} else if _, found := known.keys[id]; !found && now.Sub(known.missed) >= time.Second { // it may be new
		known, err = k.ask(name, now, now)
	}
	if err != nil {
		return publicKey{}, false, err
	}
	key, found := known.keys[id]
	return key, found, nil
}

// ask remembers what the cluster tells of a producer's keys, in place of the oldest when there are too many.
func (k *Keys) ask(name string, now, missed time.Time) (*producer, error) {
	if err := k.prepareClient(); err != nil {
		return nil, fmt.Errorf("%w: %v", ErrKeysUnavailable, err)
	}
	var faults []string
	for _, server := range k.Servers {
		keys, err := k.askServer(server, name)
		if err != nil {
			faults = append(faults, err.Error())
			continue
		}
		if k.known == nil {
			k.known = map[string]*producer{}
		}
		told := &producer{keys, now, missed}
		k.known[name] = told
		if len(k.known) > or(k.Most, 1000) {
			oldest := name
			for other, p := range k.known {
				if p.asked.Before(k.known[oldest].asked) {
					oldest = other
				}
			}
			delete(k.known, oldest)
		}
		return told, nil
	}
	return nil, fmt.Errorf("%w: %s", ErrKeysUnavailable, or(strings.Join(faults, "; "), "no server was named"))
}

func (k *Keys) prepareClient() error {
	if k.client != nil {
		return nil
	}
	client := &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error {
		return http.ErrUseLastResponse // the token goes to the servers that were named, and nowhere else
	}}
	if k.CAFile != "" {
		text, err := os.ReadFile(k.CAFile)
		if err != nil {
			return err
		}
		roots := x509.NewCertPool()
		if !roots.AppendCertsFromPEM(text) {
			return fmt.Errorf("%s contains no certificate", k.CAFile)
		}
		client.Transport = &http.Transport{Proxy: http.ProxyFromEnvironment, IdleConnTimeout: time.Minute,
			TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}}
	}
	k.client = client
	return nil
}

func (k *Keys) askServer(server, name string) (map[string]publicKey, error) {
	end, cancel := context.WithTimeout(context.Background(), or(k.Timeout, 5*time.Second))
	defer cancel()
	url := strings.TrimRight(server, "/") + "/v1/producers/" + name + "/keys"
	request, err := http.NewRequestWithContext(end, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	if k.Token != "" {
		request.Header.Set("Authorization", "Bearer "+k.Token)
	}
	answer, err := k.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	keys := map[string]publicKey{}
	if answer.StatusCode == http.StatusNotFound {
		return keys, nil // no such producer
	}
	if answer.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", server, answer.Status)
	}
	var told struct{ Items []publicKey }
	if err := json.NewDecoder(io.LimitReader(answer.Body, answerMax)).Decode(&told); err != nil {
		return nil, fmt.Errorf("%s: %w", server, err)
	}
	for _, key := range told.Items {
		keys[key.ID] = key
	}
	return keys, nil
}
