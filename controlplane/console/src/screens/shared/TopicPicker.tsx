import { useId, useState } from "react";
import type { Page } from "../../app/api";
import { useApi, useDebounced } from "../../app/hooks";
import { withQuery } from "../../lib/urls";
import { Input } from "../../ui";

const SHORT_NAME_MAX = 26;

interface TopicPickerProps {
  value: string;
  onChange: (topic: string) => void;
  placeholder?: string;
}

/** Suggests topics while the user types. A name takes effect when it is picked, on Enter, and on leaving the field. */
export function TopicPicker({ value, onChange, placeholder = "Topic" }: TopicPickerProps) {
  const id = useId();
  const [draft, setDraft] = useState<string>();
  const search = useDebounced(draft ?? "");
  const topics = useApi<Page<{ name: string }>>(withQuery("/v1/activity/topics", { search, limit: 30 }), {
    keep: true,
  });
  const commit = (name: string | undefined) => {
    setDraft(undefined);
    if (name !== undefined && name.trim() !== value) onChange(name.trim());
  };
  return (
    <div className={value.length > SHORT_NAME_MAX ? "topic-picker long" : "topic-picker"}>
      <Input
        label="Topic"
        hideLabel
        list={id}
        placeholder={placeholder}
        value={draft ?? value}
        onChange={setDraft}
        onInput={(event) => {
          const { inputType } = event.nativeEvent as InputEvent;
          const name = event.currentTarget.value;
          if (!inputType || inputType === "insertReplacementText") queueMicrotask(() => commit(name));
        }}
        onKeyDown={(event) => event.key === "Enter" && commit(draft)}
        onBlur={() => commit(draft)}
      />
      <datalist id={id}>
        {topics.data?.items.map(({ name }) => (
          <option key={name} value={name} />
        ))}
      </datalist>
    </div>
  );
}
