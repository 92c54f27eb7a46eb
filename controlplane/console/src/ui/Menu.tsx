import { useEffect, useId, useRef, useState, type KeyboardEvent, type MouseEvent, type ReactNode } from "react";
import { Button } from "./Controls";

const FOCUSABLE = "button:enabled, [tabindex='0']";
const STEPS: Record<string, number | undefined> = { ArrowDown: 1, ArrowUp: -1 };

/** A button that shows further buttons. Tab and the arrow keys move between them, and Escape closes the menu. */
export function Menu({ label, children }: { label: string; children: ReactNode }) {
  const [open, setOpen] = useState(false);
  const ref = useRef<HTMLDivElement>(null);
  const id = useId();
  useEffect(() => {
    if (!open) return undefined;
    const closeIfOutside = ({ target }: Event) => setOpen(ref.current?.contains(target as Node) ?? false);
    const events = ["pointerdown", "focusin"];
    for (const name of events) document.addEventListener(name, closeIfOutside);
    return () => events.forEach((name) => document.removeEventListener(name, closeIfOutside));
  }, [open]);
  const controls = () => [...(ref.current?.querySelectorAll<HTMLElement>(FOCUSABLE) ?? [])];
  // A dialog that an item opens returns the focus to the menu's button.
  const close = () => {
    controls()[0]?.focus();
    setOpen(false);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const step = STEPS[event.key];
    if (event.key === "Escape") close();
    if (!step) return;
    event.preventDefault();
    const all = controls();
    if (open) all[(all.indexOf(event.target as HTMLElement) + step + all.length) % all.length]?.focus();
    else setOpen(true);
  };
  const onChoice = ({ target }: MouseEvent) => (target as Element).closest("button") && close();
  return (
    <div ref={ref} className="menu" onKeyDown={onKeyDown}>
      <Button icon="down" aria-expanded={open} aria-controls={id} onClick={() => setOpen(!open)}>
        {label}
      </Button>
      <div id={id} className="menu-items" role="group" aria-label={label} hidden={!open} onClick={onChoice}>
        {children}
      </div>
    </div>
  );
}
