import { useDebounced } from "../../app/hooks";
import { useParam } from "../../app/router";

/** A text field that is kept in the URL: its value, its setter, and the value to request once typing has paused. */
export function useTextFilter(name: string): [string, (value: string) => void, string] {
  const [value, setValue] = useParam(name);
  return [value, setValue, useDebounced(value, 300).trim()];
}
