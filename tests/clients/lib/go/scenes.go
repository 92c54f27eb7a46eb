package clients

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"writ/sign"
)

const (
	partitions = 6
	patience   = 60 * time.Second
)

var codecs = []string{"none", "gzip", "snappy", "lz4", "zstd"}

type Header struct {
	Key   string
	Value []byte
}

type Record struct {
	Key, Value []byte
	Headers    []Header
	Time       time.Time // zero: now
	Offset     int64     // of a record that was read
}

// How records are sent: "none" or "" is no codec.
type How struct {
	Codec      string
	Partition  int32
	Idempotent bool
}

// Client gives one client's words for each act. They panic, by Check and Must, with what went wrong.
type Client interface {
	Lacks() map[string]string // step or act: why this client has no words for it
	Create(topic string, partitions int, config map[string]string)
	Topics() []string
	Describe(topic string) int // number of partitions
	Configs(topic string) map[string]string
	Alter(topic string, config map[string]string)
	Delete(topic string)
	Produce(topic string, records []Record, how How)                      // waits for all
	Read(topic string, partition int32, offset int64, count int) []Record // count < 0: up to the end
	ByTime(topic string, partition int32, at time.Time) int64
	Outcomes(topic string, values [][]byte) []error // of values that are sent as one batch
	Member(topic, group string, onRecord func(partition int32, offset int64, value []byte)) Member
	Groups() []string
	Group(id string) (state string, members int)
	Offsets(id, topic string) map[int32]int64
	DeleteGroup(id string)
}

// Member reads and commits in goroutines of its own.
type Member interface {
	Partitions() []int32
	Close()
}

func same(a, b Record) bool {
	return bytes.Equal(a.Key, b.Key) && (a.Key == nil) == (b.Key == nil) && bytes.Equal(a.Value, b.Value) &&
		slices.EqualFunc(a.Headers, b.Headers, func(x, y Header) bool {
			return x.Key == y.Key && bytes.Equal(x.Value, y.Value)
		})
}

func record(i int) Record {
	r := Record{Value: bytes.Repeat(fmt.Appendf(nil, "value %d ", i), i%20+1)}
	if i%7 != 0 {
		r.Key = fmt.Appendf(nil, "key-%d", i)
	}
	if i%2 == 1 {
		r.Headers = []Header{{"n", fmt.Appendf(nil, "%d", i)}, {"empty", []byte{}}}
	}
	return r
}

func numbers(from, n int) []Record {
	records := make([]Record, n)
	for i := range records {
		records[i].Value = fmt.Appendf(nil, "%d", from+i)
	}
	return records
}

func adminTopics(c Client) string {
	topic := Prefix + "admin"
	c.Create(topic, 3, map[string]string{"retention.ms": "3600000"})
	Until(func() bool { return slices.Contains(c.Topics(), topic) }, "the new topic is listed", patience)
	Expect(c.Describe(topic) == 3, "it has three partitions")
	Expect(c.Configs(topic)["retention.ms"] == "3600000", "it was created with its retention")
	c.Alter(topic, map[string]string{"retention.ms": "7200000"})
	Until(func() bool { return c.Configs(topic)["retention.ms"] == "7200000" }, "the retention is altered", patience)
	c.Delete(topic)
	Until(func() bool { return !slices.Contains(c.Topics(), topic) }, "the topic is deleted", patience)
	return "created, listed, described, retention altered, deleted"
}

func codecStep(c Client, codec string) {
	name, topic := "codec-"+codec, Prefix+"codec-"+codec
	Step(name, topic, codec, func() string {
		skipped(c, name)
		c.Create(topic, 1, nil)
		sent := make([]Record, Records)
		for i := range sent {
			sent[i] = record(i)
		}
		c.Produce(topic, sent, How{Codec: codec})
		Expect(slices.EqualFunc(c.Read(topic, 0, 0, Records), sent, same), "what was read is what was sent")
		return fmt.Sprintf("%d records", Records)
	})
}

func skipped(c Client, step string) {
	if why, found := c.Lacks()[step]; found {
		panic(Skip(why))
	}
}

func idempotent(c Client, topic string) string {
	skipped(c, "idempotent")
	c.Create(topic, 1, nil)
	sent := numbers(0, Records*5)
	c.Produce(topic, sent, How{Idempotent: true})
	Expect(slices.EqualFunc(c.Read(topic, 0, 0, len(sent)), sent, same), "each once and in order")
	return fmt.Sprintf("%d records, each once and in order", len(sent))
}

func seekTime(c Client) string {
	topic, start := Prefix+"time", time.Now().Add(-10*time.Minute).Truncate(time.Millisecond)
	c.Create(topic, 1, nil)
	sent := numbers(0, 100)
	for i := range sent {
		sent[i].Time = start.Add(time.Duration(i) * time.Second)
	}
	c.Produce(topic, sent, How{})
	offset := c.ByTime(topic, 0, start.Add(41500*time.Millisecond))
	Expect(offset == 42, "offset 42 is the first after the time, not %d", offset)
	first := c.Read(topic, 0, offset, 1)[0]
	Expect(first.Time.Equal(sent[42].Time) && string(first.Value) == "42", "the record there has that time")
	return "offset 42 of 100 found and read"
}

func signed(c Client) string {
	if SignedTopic == "" {
		panic(Skip("no contracts here"))
	}
	signer := Must(sign.Load(os.Getenv("CLIENTS_KEY_FILE")))
	public := ed25519.PublicKey(Must(base64.RawURLEncoding.DecodeString(os.Getenv("CLIENTS_PUBLIC_KEY"))))
	find := func(string, time.Time) ed25519.PublicKey { return public }
	before, sent := len(c.Read(SignedTopic, 0, 0, -1)), make([]Record, 20)
	for i := range sent {
		r := sign.Record{Topic: SignedTopic, Key: []byte(Prefix), Value: Order(i, i)}
		sent[i] = Record{Key: r.Key, Value: r.Value, Headers: []Header{{sign.Header, Must(signer.Sign(r))}}}
	}
	c.Produce(SignedTopic, sent, How{})
	got := c.Read(SignedTopic, 0, 0, before+len(sent))[before:]
	Expect(slices.EqualFunc(got, sent, same), "what was read is what was sent")
	for _, r := range got {
		Must(sign.Verify(r.Headers[0].Value, sign.Record{Topic: SignedTopic, Key: r.Key, Value: r.Value}, find))
	}
	said := c.Outcomes(SignedTopic, [][]byte{Order(1, 1)})
	Expect(said[0] != nil, "an unsigned record is refused")
	return fmt.Sprintf("%d accepted and verified; unsigned: %v", len(sent), said[0])
}

func refusal(c Client) string {
	if PlainTopic == "" {
		panic(Skip("no contracts here"))
	}
	said := c.Outcomes(PlainTopic, [][]byte{Order(1, 1), Order(2, -5), Order(3, 3)})
	Expect(said[1] != nil, "the order with a negative total is refused")
	for _, err := range c.Outcomes(PlainTopic, [][]byte{Order(1, 1), Order(3, 3)}) {
		Expect(err == nil, "the good ones are accepted alone: %v", err)
	}
	return fmt.Sprintf("bad record: %v; others of its batch: %v", said[1], said[0])
}

// quarantine: where refused records stood there is none, in place of a whole batch too.
func quarantine(c Client) string {
	if SplitTopic == "" {
		panic(Skip("no contracts here"))
	}
	for _, values := range [][][]byte{{Order(1, 1), Order(2, -5), Order(3, 3)}, {Order(4, -1)}, {Order(5, 5), Order(6, -1)}, {Order(7, 7)}} {
		for _, err := range c.Outcomes(SplitTopic, values) {
			Expect(err == nil, "the producer hears of no error: %v", err)
		}
	}
	for _, at := range [][2]int64{{0, 0}, {1, 2}, {3, 4}, {5, 6}} {
		got := c.Read(SplitTopic, 0, at[0], 1)[0]
		Expect(got.Offset == at[1], "from %d on: %d", at[0], got.Offset)
	}
	return "no error for the producer; consumers read the good records, also from an empty offset on"
}

// gaps gives the values of each read; a dot is a transaction marker that the client takes for a record.
func gaps(c Client) string {
	if os.Getenv("CLIENTS_GAPS") == "" {
		panic(Skip("no contracts here"))
	}
	committed, can := c.(interface{ Committed(string, int) []string })
	var got []string
	for _, item := range strings.Fields(os.Getenv("CLIENTS_GAPS")) {
		words, values := strings.Split(item, ":"), ""
		topic, offset, count := words[0], Must(strconv.Atoi(words[1])), Must(strconv.Atoi(words[2]))
		if can && offset == 0 {
			got = append(got, strings.Join(committed.Committed(topic, count), ""))
			continue
		}
		for _, r := range c.Read(topic, 0, int64(offset), count) {
			if len(r.Value) != 1 {
				r.Value = []byte(".")
			}
			values += string(r.Value)
		}
		got = append(got, values)
	}
	return strings.Join(got, ",")
}

// group is two members over six partitions, and what they have read.
type group struct {
	c         Client
	topic, id string
	member    joins
	members   []Member
	sent      int
	mutex     sync.Mutex
	seen      map[string]map[string]bool // value: places
}

type joins func(topic, group string, onRecord func(partition int32, offset int64, value []byte)) Member

func newGroup(c Client, name string, member joins) *group {
	return &group{c: c, topic: name + "group", id: name + "readers", member: member, seen: map[string]map[string]bool{}}
}

func (g *group) close() {
	for len(g.members) > 0 {
		g.pop()
	}
}

func (g *group) onRecord(partition int32, offset int64, value []byte) {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	if g.seen[string(value)] == nil {
		g.seen[string(value)] = map[string]bool{}
	}
	g.seen[string(value)][fmt.Sprint(partition, offset)] = true
}

func (g *group) sharedOut() bool {
	var all []int32
	for _, m := range g.members {
		mine := m.Partitions()
		if len(mine) == 0 {
			return false
		}
		all = append(all, mine...)
	}
	slices.Sort(all)
	return slices.Equal(all, []int32{0, 1, 2, 3, 4, 5})
}

func (g *group) send(n int) {
	all := numbers(g.sent, n)
	_, lacks := g.c.Lacks()["idempotent"]
	for at := 0; at < n; at += 10 { // spread over the partitions, whatever the partitioner does
		g.c.Produce(g.topic, all[at:min(at+10, n)], How{Partition: int32(at / 10 % partitions), Idempotent: !lacks})
	}
	g.sent += n
}

func (g *group) allRead() bool {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	return len(g.seen) >= g.sent
}

func (g *group) has(members int) {
	Expect(len(g.members) == members, "%d members joined, not %d", len(g.members), members)
}

func (g *group) add(what string) time.Duration {
	began := time.Now()
	g.members = append(g.members, g.member(g.topic, g.id, g.onRecord))
	Until(g.sharedOut, what, patience)
	return time.Since(began)
}

func (g *group) join() string {
	g.c.Create(g.topic, partitions, map[string]string{"min.insync.replicas": "2"})
	took := g.add("the first member has all partitions")
	return fmt.Sprintf("all %d partitions after %.1f s", partitions, took.Seconds())
}

func (g *group) rebalance() string {
	g.has(1)
	took := g.add("two members share the partitions")
	return fmt.Sprintf("%d and %d partitions after %.1f s", len(g.members[0].Partitions()),
		len(g.members[1].Partitions()), took.Seconds())
}

func (g *group) consume() string {
	g.has(2)
	g.send(Records)
	Until(g.allRead, fmt.Sprintf("all %d records are read", g.sent), patience)
	return fmt.Sprintf("%d records read by two members", Records)
}

func (g *group) nodeKilled() string {
	g.has(2)
	node := Hurt("kill", g.id)
	began := time.Now()
	g.send(Records)
	sent := time.Since(began)
	Until(g.allRead, fmt.Sprintf("all %d records are read", g.sent), patience)
	Until(g.sharedOut, "two members share the partitions again", patience)
	whole := time.Since(began)
	Hurt("start")
	twice := -g.sent
	g.mutex.Lock()
	defer g.mutex.Unlock()
	for _, places := range g.seen {
		twice += len(places)
	}
	return fmt.Sprintf("node %s, the coordinator, killed: %d more sent within %.1f s, all read within %.1f s, "+
		"%d stored twice", node, Records, sent.Seconds(), whole.Seconds(), twice)
}

func (g *group) pop() {
	last := len(g.members) - 1
	member := g.members[last]
	g.members = g.members[:last]
	member.Close()
}

func (g *group) leave() string {
	g.has(2)
	began := time.Now()
	g.pop()
	Until(g.sharedOut, "the other has all partitions", patience)
	return fmt.Sprintf("all %d partitions again after %.1f s", partitions, time.Since(began).Seconds())
}

func (g *group) commits() string {
	g.has(1)
	ends := map[int32]int64{}
	for p := range int32(partitions) {
		ends[p] = int64(len(g.c.Read(g.topic, p, 0, -1)))
	}
	Until(func() bool { return maps.Equal(g.c.Offsets(g.id, g.topic), ends) },
		fmt.Sprintf("the committed offsets are the ends %v", ends), 20*time.Second)
	return "every partition is committed up to its end"
}

func (g *group) admin() string {
	g.has(1)
	Until(func() bool { return slices.Contains(g.c.Groups(), g.id) }, "the group is listed", patience)
	state, members := g.c.Group(g.id)
	Expect(members == 1, "one member is described, not %d", members)
	g.pop()
	Until(func() bool { _, n := g.c.Group(g.id); return n == 0 }, "no member is left", patience)
	if why, found := g.c.Lacks()["delete-group"]; found {
		return fmt.Sprintf("listed, described (%s); %s", state, why)
	}
	g.c.DeleteGroup(g.id)
	Until(func() bool { return !slices.Contains(g.c.Groups(), g.id) }, "the group is deleted", patience)
	return fmt.Sprintf("listed, described (%s), deleted", state)
}

// Enter is true when that is all there is to do: one record, or what an application is told of why it is not let in.
func Enter(c Client) bool {
	if !Entering {
		return false
	}
	said := func() (err error) {
		defer func() {
			if why := recover(); why != nil {
				err = fmt.Errorf("%v", why)
			}
		}()
		return c.Outcomes(os.Getenv("CLIENTS_ENTER_TOPIC"), [][]byte{Order(1, 1)})[0]
	}()
	line := map[string]any{"ok": said == nil, "detail": ""}
	if said != nil {
		line["detail"] = said.Error()
	}
	say("enter", line)
	return true
}

// Play goes through all steps.
func Play(c Client) {
	Step("gaps", "", "", func() string { return gaps(c) })
	Step("admin-topics", "", "", func() string { skipped(c, "admin-topics"); return adminTopics(c) })
	for _, codec := range codecs {
		codecStep(c, codec)
	}
	Step("idempotent", Prefix+"idempotent", "", func() string { return idempotent(c, Prefix+"idempotent") })
	Step("seek-time", "", "", func() string { return seekTime(c) })
	Step("signed", "", "", func() string { return signed(c) })
	Step("refusal", "", "", func() string { return refusal(c) })
	Step("quarantine", "", "", func() string { return quarantine(c) })
	Step("transactions", "", "", func() string { return transactions(c) })
	g := newGroup(c, Prefix, c.Member)
	Step("group-join", "", "", g.join)
	Step("group-rebalance", "", "", g.rebalance)
	Step("group-consume", "", "", g.consume)
	Step("group-node-killed", "", "", g.nodeKilled)
	Step("group-leave", "", "", g.leave)
	Step("group-commits", "", "", g.commits)
	Step("admin-groups", "", "", g.admin)
	g.close()
	Step("new-protocol", "", "", func() string { return newProtocol(c) })
}
