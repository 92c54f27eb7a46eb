import { useId, useLayoutEffect, useRef, type ReactNode } from "react";
import { Button } from "./Controls";
import { Text } from "./Text";

interface DialogProps {
  title: string;
  onClose: () => void;
  /** The buttons. */
  footer?: ReactNode;
  wide?: boolean;
  children: ReactNode;
}

/** A modal dialog that is open while it is rendered. The browser confines the focus to it and restores it afterwards. */
export function Dialog({ title, onClose, footer, wide, children }: DialogProps) {
  const ref = useRef<HTMLDialogElement>(null);
  const id = useId();
  useLayoutEffect(() => {
    const dialog = ref.current;
    dialog?.showModal();
    return () => dialog?.close();
  }, []);
  return (
    <dialog ref={ref} className={wide ? "dialog wide" : "dialog"} aria-labelledby={id} onClose={onClose}>
      <div className="dialog-head">
        <h2 id={id}>
          <Text>{title}</Text>
        </h2>
        <Button kind="quiet" icon="close" aria-label="Close" onClick={onClose} />
      </div>
      <div className="dialog-body">{children}</div>
      {footer && <div className="dialog-foot">{footer}</div>}
    </dialog>
  );
}
