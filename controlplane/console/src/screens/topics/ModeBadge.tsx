import { Badge, type Tone } from "../../ui";

const MODES: Record<string, [label: string, tone: Tone, meaning: string]> = {
  enforce: ["Enforced", "good", "Invalid records are rejected."],
  quarantine: ["Quarantine", "accent", "Invalid records are set aside."],
  shadow: ["Shadow", "warning", "Invalid records are stored and counted."],
  off: ["Not validated", "neutral", "Every record is stored."],
};

export function ModeBadge({ mode }: { mode: string }) {
  const [label, tone, meaning] = MODES[mode] ?? [mode];
  return (
    <Badge tone={tone} title={meaning}>
      {label}
    </Badge>
  );
}
