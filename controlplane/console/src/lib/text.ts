// Strings that clients control.

// Control characters, direction overrides, invisible characters and unpaired surrogates.
const HIDDEN = /([\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\u115f\u1160\u3164\uffa0])/u;

export interface TextPart {
  text: string;
  /** The text is the code point of a character that would be invisible or would reorder its neighbours. */
  escaped: boolean;
}

export function splitHidden(text: string, multiline = false): TextPart[] {
  const parts: TextPart[] = [];
  text.split(HIDDEN).forEach((piece, i) => {
    const last = parts[parts.length - 1];
    if (i % 2 && !(multiline && (piece === "\n" || piece === "\t"))) {
      const code = (piece.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0");
      parts.push({ text: `U+${code}`, escaped: true });
    } else if (last && !last.escaped) {
      last.text += piece;
    } else if (piece) {
      parts.push({ text: piece, escaped: false });
    }
  });
  return parts;
}

/** For places that take only a string, such as attributes and SVG. */
export function visible(text: string): string {
  return splitHidden(text)
    .map((part) => (part.escaped ? `‹${part.text}›` : part.text))
    .join("");
}

/** Shortens in the middle, because names often differ only at their end. */
export function shorten(text: string, length: number): string {
  const characters = [...text];
  if (characters.length <= length) return text;
  const tail = Math.floor((length - 1) / 2);
  return `${characters.slice(0, length - 1 - tail).join("")}…${characters.slice(characters.length - tail).join("")}`;
}

/** The URL if it is safe to link to, which only http and https are. */
export function webUrl(text: string): string | undefined {
  try {
    const url = new URL(text);
    return url.protocol === "http:" || url.protocol === "https:" ? url.href : undefined;
  } catch {
    return undefined;
  }
}

/** Quotes one word for a shell, so that pasting a command never runs part of a name. */
export function shellWord(word: string): string {
  if (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word)) return word;
  if (!HIDDEN.test(word)) return `'${word.replace(/'/g, "'\\''")}'`;
  const escape = (byte: number) =>
    byte < 32 || byte > 126 || "'\\!".includes(String.fromCharCode(byte))
      ? `\\x${byte.toString(16).padStart(2, "0")}`
      : String.fromCharCode(byte);
  return `$'${Array.from(new TextEncoder().encode(word), escape).join("")}'`;
}

/** The words of a command. Those that are false, null or undefined are left out. */
export type Words = readonly (string | false | null | undefined)[];

/** A command of writ with a name that clients choose. One that looks like an option must follow "--". */
export function withOperand(command: Words, name: string, options: Words = []): Words {
  return name.startsWith("-") ? [...command, ...options, "--", name] : [...command, name, ...options];
}

export function shellCommand(words: Words): string {
  return words.flatMap((word) => (typeof word === "string" ? [shellWord(word)] : [])).join(" ");
}

/** What does the same in a shell: the arguments of writ, or a GET request for which writ has no command. */
export type Equivalent = Words | { url: string; stream?: boolean };

export function commandLine(equivalent: Equivalent): string {
  if (!("url" in equivalent)) return shellCommand(["writ", ...equivalent]);
  const options = equivalent.stream ? ["--no-buffer", "-H", "Accept: text/event-stream"] : [];
  return `${shellCommand(["curl", equivalent.url, ...options])} -H "Authorization: Bearer $WRIT_TOKEN"`;
}
