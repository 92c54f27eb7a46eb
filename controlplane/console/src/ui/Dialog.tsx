import {
  createContext,
  useContext,
  useId,
  useLayoutEffect,
  useRef,
  useState,
  type KeyboardEvent,
  type ReactNode,
  type SyntheticEvent,
} from "react";
import { Button } from "./Controls";
import { Text } from "./Text";

interface DialogProps {
  title: string;
  onClose: () => void;
  /** The buttons. Enter in a one-line field presses the last of kind primary or danger. */
  footer?: ReactNode;
  wide?: boolean;
  /** The fields feed a preview, for which users press Enter too. So Enter presses no button. */
  previews?: boolean;
  /** Whether closing would lose input. By default, it would while a field that the user has typed in has text. */
  unsaved?: boolean;
  children: ReactNode;
}

const QUESTIONS = {
  unsaved: { text: "Discard what you have entered?", stay: "Keep editing", leave: "Discard" },
  running: { text: "The request has been sent, and closing does not stop it.", stay: "Wait", leave: "Close anyway" },
};

type Question = (typeof QUESTIONS)[keyof typeof QUESTIONS];

function Ask({ question, onStay, onLeave }: { question: Question; onStay: () => void; onLeave: () => void }) {
  return (
    <div className="dialog-foot" role="alert">
      <strong className="dialog-question">{question.text}</strong>
      <Button autoFocus onClick={onStay}>
        {question.stay}
      </Button>
      <Button kind="danger" onClick={onLeave}>
        {question.leave}
      </Button>
    </div>
  );
}

function isLine(target: EventTarget): target is HTMLInputElement {
  return target instanceof HTMLInputElement && !["checkbox", "radio", "search"].includes(target.type);
}

const Cancelling = createContext(() => {});

/** Closes the enclosing dialog and discards its input. It asks first only while a request is running. */
export function Cancel({ children = "Cancel" }: { children?: string }) {
  return <Button onClick={useContext(Cancelling)}>{children}</Button>;
}

/**
 * A modal dialog that is open while it is rendered. The browser confines the focus to it and restores it afterwards.
 * Escape and the button in its corner ask first if input would be lost, or if a button of the footer is busy.
 */
export function Dialog({ title, onClose, footer, wide, previews, unsaved, children }: DialogProps) {
  const ref = useRef<HTMLDialogElement>(null);
  const buttons = useRef<HTMLDivElement>(null);
  const [typedIn] = useState(() => new Set<HTMLInputElement | HTMLTextAreaElement>());
  const [asked, setAsked] = useState<{ question: Question; focus: Element | null }>();
  const id = useId();
  useLayoutEffect(() => {
    const dialog = ref.current;
    dialog?.showModal();
    return () => dialog?.close();
  }, []);

  const isRunning = () => Boolean(buttons.current?.querySelector(".spinner"));
  // The question about a request lapses when the request ends.
  useLayoutEffect(() => {
    if (asked?.question === QUESTIONS.running && !isRunning()) setAsked(undefined);
  }, [asked, footer]);
  const leave = (losesInput: boolean) => {
    if (!isRunning() && !losesInput) return onClose();
    setAsked({ question: isRunning() ? QUESTIONS.running : QUESTIONS.unsaved, focus: document.activeElement });
  };
  const stay = () => {
    if (asked?.focus instanceof HTMLElement) asked.focus.focus();
    setAsked(undefined);
  };
  const dismiss = () => leave(unsaved ?? [...typedIn].some((field) => field.isConnected && field.value !== ""));
  const onEscape = (event: SyntheticEvent) => {
    if (event.target !== ref.current) return;
    event.preventDefault();
    // Browsers let a page prevent only one Escape in a row. After the next, the dialog has closed and is reopened.
    if (!event.cancelable && event.type === "cancel") return;
    if (!ref.current.open) ref.current.showModal();
    if (asked) stay();
    else dismiss();
  };
  const onInput = ({ target }: SyntheticEvent) => {
    if (isLine(target) || target instanceof HTMLTextAreaElement) typedIn.add(target);
    setAsked(undefined);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const { key, repeat, target, nativeEvent } = event;
    if (key !== "Enter" || nativeEvent.isComposing || !isLine(target) || target.closest("dialog") !== ref.current)
      return;
    if (previews || repeat || asked || target.list) return; // in a field with suggestions, Enter chooses one
    event.preventDefault();
    [...(buttons.current?.querySelectorAll<HTMLElement>(".primary, .danger") ?? [])].pop()?.click();
  };
  return (
    <dialog
      ref={ref}
      className={wide ? "dialog wide" : "dialog"}
      aria-labelledby={id}
      onCancel={onEscape}
      onClose={onEscape}
      onInput={onInput}
      onKeyDown={onKeyDown}
    >
      <div className="dialog-head">
        <h2 id={id}>
          <Text>{title}</Text>
        </h2>
        <Button kind="quiet" icon="close" aria-label="Close" onClick={dismiss} />
      </div>
      <div className="dialog-body">{children}</div>
      {footer && (
        <div ref={buttons} className="dialog-foot" hidden={Boolean(asked)}>
          <Cancelling.Provider value={() => leave(false)}>{footer}</Cancelling.Provider>
        </div>
      )}
      {asked && <Ask question={asked.question} onStay={stay} onLeave={onClose} />}
    </dialog>
  );
}
