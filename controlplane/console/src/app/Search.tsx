// The search box in the top bar: a topic, a group, or an ID to trace.
import { useEffect, useRef, useState, type KeyboardEvent } from "react";
import { urls, withQuery } from "../lib/urls";
import { Icon, LongName, type IconName } from "../ui";
import { get, type Page } from "./api";
import { useDebounced, useLoad } from "./hooks";
import { navigate } from "./router";

interface Result {
  icon: IconName;
  kind: string;
  name: string;
  to: string;
}

const LABEL = "Find a topic, a group or an ID";

async function find(search: string, signal: AbortSignal): Promise<Result[]> {
  const names = (list: string, limit: number) =>
    get<Page<{ name: string }>>(withQuery(`/v1/activity/${list}`, { search, limit }), { signal }).then(
      (page) => page.items.map((item) => item.name),
      () => [], // The user may not list these, but can still trace an ID.
    );
  const [topics, groups] = await Promise.all([names("topics", 6), names("groups", 4)]);
  const results = [
    ...topics.map((name): Result => ({ icon: "topic", kind: "Topic", name, to: urls.topic(name) })),
    ...groups.map((name): Result => ({ icon: "group", kind: "Group", name, to: urls.group(name) })),
    { icon: "trace", kind: "Trace this ID", name: search, to: urls.trace(search) } as const,
  ];
  const exact = (result: Result) => Number(result.name === search && result.icon !== "trace");
  return results.sort((a, b) => exact(b) - exact(a));
}

export function Search() {
  const input = useRef<HTMLInputElement>(null);
  const [text, setText] = useState("");
  const [focused, setFocused] = useState(false);
  const [active, setActive] = useState(0);
  const [entered, setEntered] = useState(false);
  const search = useDebounced(text.trim(), 120);
  const found = useLoad(search || null, (signal) => find(search, signal), { keep: true });
  const results = focused && text.trim() ? (found.data ?? []) : [];

  const open = (result: Result) => {
    setText("");
    setEntered(false);
    input.current?.blur();
    navigate(result.to);
  };
  // Enter waits for the results of what has been typed, so that it never opens a result of the previous text.
  const chosen = entered && search === text.trim() && !found.loading ? results[active] : undefined;
  useEffect(() => chosen && open(chosen), [chosen]);

  useEffect(() => {
    const shortcut = (event: globalThis.KeyboardEvent) => {
      const typing = event.target instanceof Element && event.target.closest("input, textarea, select");
      if (event.ctrlKey || event.metaKey ? event.key !== "k" : event.key !== "/" || typing) return;
      event.preventDefault();
      input.current?.focus();
    };
    addEventListener("keydown", shortcut);
    return () => removeEventListener("keydown", shortcut);
  }, []);

  const change = (next: string) => {
    setText(next);
    setActive(0);
    setEntered(false);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const step = Number(event.key === "ArrowDown") - Number(event.key === "ArrowUp");
    if (step && results.length) setActive((active + step + results.length) % results.length);
    else if (event.key === "Enter" && !event.nativeEvent.isComposing) setEntered(true);
    else if (event.key === "Escape") change("");
    else return;
    event.preventDefault();
  };
  return (
    <div className="search" role="search">
      <Icon name="search" />
      <input
        ref={input}
        role="combobox"
        aria-label={LABEL}
        aria-autocomplete="list"
        aria-controls="search-results"
        aria-expanded={results.length > 0}
        aria-activedescendant={results[active] && `search-result-${active}`}
        placeholder={LABEL}
        autoComplete="off"
        spellCheck={false}
        value={text}
        onChange={(event) => change(event.target.value)}
        onKeyDown={onKeyDown}
        onFocus={() => setFocused(true)}
        onBlur={() => setFocused(false)}
      />
      <kbd aria-hidden="true">/</kbd>
      <ul
        id="search-results"
        role="listbox"
        aria-label="Results"
        hidden={!results.length}
        onMouseDown={(event) => event.preventDefault()}
      >
        {results.map((result, i) => (
          <li
            key={result.to}
            id={`search-result-${i}`}
            role="option"
            aria-selected={i === active}
            onClick={() => open(result)}
          >
            <Icon name={result.icon} />
            <span className="grow">
              <LongName>{result.name}</LongName>
            </span>
            <small className="muted">{result.kind}</small>
          </li>
        ))}
      </ul>
    </div>
  );
}
