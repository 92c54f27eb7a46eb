import { useState } from "react";
import type { JsonObject } from "../../lib/json";
import { Input } from "../../ui";
import { textAt } from "../shared/types";
import { withOptionalField } from "./plan";

/** Emptying both fields withdraws the deprecation. */
export function DeprecationForm({
  document,
  onChange,
}: {
  document: JsonObject;
  onChange: (document: JsonObject) => void;
}) {
  const [startsOpen] = useState(Boolean(document.deprecated));
  const field = (name: string) => ({
    value: textAt(document, "deprecated", name),
    onChange: (value: string) => onChange(withOptionalField(document, ["deprecated", name], value.trim())),
  });
  return (
    <details open={startsOpen}>
      <summary>Deprecation</summary>
      <div className="form-row">
        <Input label="Successor" placeholder="A topic" {...field("successor")} />
        <Input label="Sunset" placeholder="YYYY-MM-DD" {...field("sunset")} />
      </div>
    </details>
  );
}
