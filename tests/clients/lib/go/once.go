package clients

import (
	"fmt"
	"slices"
	"strings"
)

// Transactional is a Client that has transactions.
type Transactional interface {
	// Transactor takes the transactional id, with its first record at the latest. group "": it reads nothing.
	Transactor(id, group, source string) Transactor
	// Committed gives the first values of partition 0, as read_committed shows them.
	Committed(topic string, count int) []string
}

type Transactor interface {
	Begin()
	Send(topic string, values ...string) // waits for them
	Take()                               // reads one record of the source, and adds its offset to the transaction
	End(commit bool) error
	Close()
}

// NewProtocol is a Client that has the new protocol of groups (KIP-848).
type NewProtocol interface {
	NewMember(topic, group string, onRecord func(partition int32, offset int64, value []byte)) Member
	IsNew(group string) bool // a client may fall back to the classic one, and say nothing
}

func transactions(c Client) string {
	skipped(c, "transactions")
	t := c.(Transactional)
	source, topic, group, id := Prefix+"txn-in", Prefix+"txn-out", Prefix+"txn-readers", Prefix+"txn-writer"
	c.Create(source, 1, nil)
	c.Create(topic, 1, nil)
	c.Produce(source, numbers(1, 2), How{})
	first := t.Transactor(id, group, source)
	defer first.Close()
	for i, values := range [][]string{{"a", "b"}, {"aborted"}} {
		first.Begin()
		first.Take()
		first.Send(topic, values...)
		Check(first.End(i == 0))
	}
	first.Begin()
	first.Send(topic, "fenced")
	second := t.Transactor(id, "", "")
	defer second.Close()
	second.Begin()
	second.Send(topic, "c")
	said := first.End(true)
	Expect(said != nil, "the first producer is fenced")
	Check(second.End(true))
	got := t.Committed(topic, 3)
	Expect(slices.Equal(got, []string{"a", "b", "c"}), "what was committed is read, and nothing else: %v", got)
	Until(func() bool { return c.Offsets(group, source)[0] == 1 }, "the group's offset is the committed one", patience)
	return fmt.Sprint(said)
}

func newProtocol(c Client) string {
	skipped(c, "new-protocol")
	n := c.(NewProtocol)
	g := newGroup(c, Prefix+"new-", n.NewMember)
	defer g.close()
	said := []string{g.join(), g.rebalance(), g.consume(), g.nodeKilled(), g.leave(), g.commits()}
	Expect(n.IsNew(g.id), "the group is of the new protocol")
	return strings.Join(said, "; ")
}
