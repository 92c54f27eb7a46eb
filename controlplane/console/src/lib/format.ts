// Numbers, sizes and times as people read them. An unknown value is a dash.
import { Exact, type Num } from "./json";

type Value = Num | null | undefined;
export const UNKNOWN = "–";

function significant(value: number): string {
  return String(Number(value.toPrecision(3)));
}

function scaled(value: number, step: number, units: string[]): string {
  let unit = 0;
  for (; Math.abs(value) >= 999.5 && unit < units.length - 1; unit++) value /= step;
  return significant(value) + (units[unit] ?? "");
}

/** Every digit, in groups of three. Offsets and IDs are shown with String() instead, so that they can be copied. */
export function count(value: Value): string {
  if (value == null) return UNKNOWN;
  return String(value).replace(/^-?\d+/, (digits) => digits.replace(/\B(?=(\d{3})+$)/g, ","));
}

/** Three digits and a suffix: 12.3k. */
export function short(value: Value): string {
  if (value == null) return UNKNOWN;
  const n = Number(value);
  if (n > 0 && n < 0.01) return "<0.01";
  return scaled(Math.abs(n) < 1 ? Number(n.toFixed(2)) : n, 1000, ["", "k", "M", "G", "T", "P", "E"]);
}

export function rate(perSecond: Value): string {
  return perSecond == null ? UNKNOWN : `${short(perSecond)}/s`;
}

export function bytes(value: Value): string {
  if (value == null) return UNKNOWN;
  return scaled(Math.round(Number(value)), 1024, [" B", " KiB", " MiB", " GiB", " TiB", " PiB", " EiB"]);
}

/** A size as a document states it, where a number of bytes has no unit. */
export function sizeSetting(text: string | undefined): string | undefined {
  return text && /^\d+$/.test(text) ? `${count(new Exact(text))} bytes` : text;
}

/** At most two units: 3 min 20 s. */
export function duration(seconds: Value): string {
  if (seconds == null) return UNKNOWN;
  const exact = Math.abs(Number(seconds));
  if (exact > 0 && exact < 0.9995) return `${Math.round(exact * 1000)} ms`;
  if (exact < 10) return `${Number(exact.toFixed(1))} s`;
  const s = Math.round(exact);
  const pair = (size: number, unit: string, smaller: number, smallerUnit: string) => {
    const rest = Math.floor((s % size) / smaller);
    return `${Math.floor(s / size)} ${unit}` + (rest ? ` ${rest} ${smallerUnit}` : "");
  };
  if (s < 60) return `${s} s`;
  if (s < 3600) return pair(60, "min", 1, "s");
  return s < 86400 ? pair(3600, "h", 60, "min") : pair(86400, "d", 3600, "h");
}

/** The time is in RFC 3339 format or in milliseconds. */
export function ago(time: string | number, nowMs: number): string {
  const seconds = (nowMs - new Date(time).getTime()) / 1000;
  if (Number.isNaN(seconds)) return UNKNOWN;
  if (Math.abs(seconds) < 5) return "just now";
  const text = duration(Math.round(seconds)).split(" ").slice(0, 2).join(" ");
  return seconds > 0 ? `${text} ago` : `in ${text}`;
}

/** The user's choice between the browser's zone and UTC. */
export const timeZone = { utc: false };

function offsetMinutes(date: Date): number {
  return timeZone.utc ? 0 : -date.getTimezoneOffset();
}

/** The offset at that time: UTC, UTC-8 or UTC+5:30. */
export function zoneName(time: string | number = Date.now()): string {
  const offset = offsetMinutes(new Date(time));
  if (!offset) return "UTC";
  const [hours, minutes] = [Math.floor(Math.abs(offset) / 60), Math.abs(offset) % 60];
  return `UTC${offset < 0 ? "-" : "+"}${hours}${minutes ? ":" + String(minutes).padStart(2, "0") : ""}`;
}

/** Reads a datetime-local field in the chosen zone. Returns RFC 3339 format, or "" if it is incomplete. */
export function parseLocalTime(text: string): string {
  const ms = Date.parse(timeZone.utc ? `${text}Z` : text);
  return Number.isNaN(ms) ? "" : new Date(ms).toISOString();
}

/** In the chosen time zone: 2026-03-01 14:05:09. */
export function localTime(time: string | number, withMilliseconds = false): string {
  const date = new Date(time);
  const shifted = new Date(date.getTime() + offsetMinutes(date) * 60000);
  if (Number.isNaN(shifted.getTime())) return String(time);
  return shifted
    .toISOString()
    .replace("T", " ")
    .slice(0, withMilliseconds ? -1 : -5);
}

export function plural(n: Num, one: string, many = `${one}s`): string {
  return `${count(n)} ${Number(n) === 1 ? one : many}`;
}
