//! What a broker said of a refused record, and what to do.
use regex_lite::Regex;
use std::sync::OnceLock;

/// What to do about a record that was not accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Another record of its batch was at fault.
    Again,
    /// The cluster could not take it now.
    Later,
    /// One of those that were sent together is at fault.
    OneByOne,
    /// This producer is at its end.
    NewProducer,
    /// It breaks the contract, and will tomorrow.
    DeadLetter,
    /// It is stored already.
    Never,
    /// The client hides the reason: `writ rejections` has it.
    AskTheLedger,
    /// Keys, grants, clocks or topics: a person must change something.
    Stop,
}

impl Action {
    /// May the same record be accepted when it is sent again?
    pub fn retry(self) -> bool {
        matches!(self, Action::Again | Action::Later | Action::OneByOne | Action::NewProducer)
    }
}

impl std::fmt::Display for Action {
    fn fmt(&self, f: &mut std::fmt::Formatter) -> std::fmt::Result {
        f.write_str(match self {
            Action::Again => "again",
            Action::Later => "later",
            Action::OneByOne => "one by one",
            Action::NewProducer => "new producer",
            Action::DeadLetter => "dead letter",
            Action::Never => "never",
            Action::AskTheLedger => "ask the ledger",
            Action::Stop => "stop",
        })
    }
}

/// What the broker said, as far as the client tells it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    pub action: Action,
    /// The verdict, "payload.invalid" (docs/reference/verdicts.md).
    pub code: String,
    /// The place in the record: "/total", or a header's name.
    pub path: String,
    /// "must be >= 0"
    pub detail: String,
    pub topic: String,
    /// The contract's.
    pub version: u32,
}

// Generated from the broker's table by make-verdicts.
const VERDICTS_FAMILIES: &str = concat!("access|catalogue|header|key|object|once|payload|rate|record|rule|schema|",
    "signature|timestamp|tombstone|topic|type|write");
const VERDICTS_DEAD_LETTER: &str = "header|key|once|payload|record|rule|object.invalid|object.not-allowed";
const VERDICTS_LATER: &str = "catalogue|rate";
const VERDICTS_NEVER: &str = "signature.replayed";
// End of the generated lists.

fn listed(names: &str, code: &str) -> bool {
    names.split('|').any(|name| name == code || Some(name) == code.split('.').next())
}

fn pattern(families: &str, end: &str) -> Regex {
    let head = format!(r"(?s)(?:^|[^\w.-])((?:{families})\.[a-z-]+)(?: at (.+?))?: (.*?)");
    Regex::new(&format!(r"{head}(?: \((?:contract|topic) ([\w.-]+)(?: v(\d+))?\)){end}\s*$")).expect("a fixed pattern")
}

fn action(number: i32, text: &str, code: &str, together: usize) -> Action {
    if text.contains("part of a batch") || number == -138 {
        return Action::Again;
    }
    if together > 1 && [10, 87].contains(&number) {
        return Action::OneByOne;
    }
    if listed(VERDICTS_NEVER, code) {
        return Action::Never;
    }
    if listed(VERDICTS_DEAD_LETTER, code) {
        return Action::DeadLetter;
    }
    if !code.is_empty() {
        return if listed(VERDICTS_LATER, code) { Action::Later } else { Action::Stop };
    }
    match number {
        87 | -1 => Action::AskTheLedger, // -1: clients that do not know 87
        10 => Action::DeadLetter,
        45 | 47 | 59 | -150 => Action::NewProducer,
        2 | 5..=8 | 13 | 19 | 20 | 41 | 56 | 74 | 75 | 89 | 100 => Action::Later,
        -184 | -185 | -187 | -192 | -195 => Action::Later, // librdkafka's own
        _ => Action::Stop,
    }
}

/// Takes Kafka's error number (with rdkafka, `code as i32`), the client's words, and how many records share this
/// outcome: 1, unless the client does not tell the record at fault from the others of its batch.
pub fn refusal(number: i32, message: &str, together: usize) -> Refusal {
    static PATTERNS: OnceLock<[Regex; 2]> = OnceLock::new();
    // A family of a later release is recognized by the contract or topic at the end of its message.
    let patterns = PATTERNS.get_or_init(|| [pattern(VERDICTS_FAMILIES, "?"), pattern("[a-z]+", "")]);
    let found = patterns.iter().find_map(|pattern| pattern.captures(message));
    let part = |i| found.as_ref().and_then(|f| f.get(i)).map_or("", |m| m.as_str()).to_string();
    let code = part(1);
    Refusal {
        action: action(number, message, &code, together),
        code,
        path: part(2),
        detail: part(3),
        topic: part(4),
        version: part(5).parse().unwrap_or_default(),
    }
}
