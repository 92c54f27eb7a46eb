package sign

import (
	"regexp"
	"strconv"
	"strings"
)

// Action is what to do about a record that was not accepted.
type Action string

const (
	Again        Action = "again"          // another record of its batch was at fault
	Later        Action = "later"          // the cluster could not take it now
	OneByOne     Action = "one by one"     // one of those that were sent together is at fault
	NewProducer  Action = "new producer"   // this one is at its end
	DeadLetter   Action = "dead letter"    // it breaks the contract, and will tomorrow
	Never        Action = "never"          // it is stored already
	AskTheLedger Action = "ask the ledger" // the client hides the reason: writ rejections has it
	Stop         Action = "stop"           // keys, grants, clocks or topics: a person must change something
)

// Retry says whether the same record may be accepted when it is sent again.
func (a Action) Retry() bool { return a == Again || a == Later || a == OneByOne || a == NewProducer }

// Refusal is what the broker said of a refused record, as far as the client tells it.
type Refusal struct {
	Action  Action
	Code    string // the verdict, "payload.invalid" (docs/reference/verdicts.md)
	Path    string // the place in the record: "/total", or a header's name
	Detail  string // "must be >= 0"
	Topic   string
	Version int // of the contract
}

// Generated from the broker's table by make-verdicts.
const verdictsFamilies = "access|catalogue|header|key|object|once|payload|rate|record|rule|schema|" +
	"signature|timestamp|tombstone|topic|type|write"
const verdictsDeadLetter = "header|key|once|payload|record|rule|object.invalid|object.not-allowed"
const verdictsLater = "catalogue|rate"
const verdictsNever = "signature.replayed"

// End of the generated lists.

func pattern(families, end string) *regexp.Regexp {
	return regexp.MustCompile(`(?s)(?:^|[^\w.-])((?:` + families + `)\.[a-z-]+)(?: at (.+?))?: (.*?)` +
		`(?: \((?:contract|topic) ([\w.-]+)(?: v(\d+))?\))` + end + `\s*$`)
}

func listed(names, code string) bool {
	family, _, _ := strings.Cut(code, ".")
	names = "|" + names + "|"
	return strings.Contains(names, "|"+code+"|") || strings.Contains(names, "|"+family+"|")
}

var (
	verdict = pattern(verdictsFamilies, "?")
	// A family of a later release is recognized by the contract or topic at the end of its message.
	newerVerdict = pattern("[a-z]+", "")

	numbers = map[int]Action{
		87: AskTheLedger, -1: AskTheLedger, // -1: clients that do not know 87
		10: DeadLetter, 45: NewProducer, 47: NewProducer, 59: NewProducer, -150: NewProducer,
		2: Later, 5: Later, 6: Later, 7: Later, 8: Later, 13: Later, 19: Later, 20: Later, 41: Later, 56: Later,
		74: Later, 75: Later, 89: Later, 100: Later,
		-184: Later, -185: Later, -187: Later, -192: Later, -195: Later, // librdkafka's own
	}
)

// RefusalOf takes Kafka's error number, the client's words, and how many records share this outcome: 1, unless the
// client does not tell the record at fault from the others of its batch.
func RefusalOf(number int, message string, together int) Refusal {
	var r Refusal
	found := verdict.FindStringSubmatch(message)
	if found == nil {
		found = newerVerdict.FindStringSubmatch(message)
	}
	if found != nil {
		version, _ := strconv.Atoi(found[5])
		r = Refusal{Code: found[1], Path: found[2], Detail: found[3], Topic: found[4], Version: version}
	}
	switch {
	case strings.Contains(message, "part of a batch") || number == -138:
		r.Action = Again
	case together > 1 && (number == 10 || number == 87):
		r.Action = OneByOne
	case listed(verdictsNever, r.Code):
		r.Action = Never
	case listed(verdictsDeadLetter, r.Code):
		r.Action = DeadLetter
	case listed(verdictsLater, r.Code):
		r.Action = Later
	case r.Code != "":
		r.Action = Stop
	default:
		r.Action = or(numbers[number], Stop)
	}
	return r
}
