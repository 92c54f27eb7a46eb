// Buttons and form controls.
import {
  useId,
  type ButtonHTMLAttributes,
  type InputHTMLAttributes,
  type ReactNode,
  type TextareaHTMLAttributes,
} from "react";
import { Link } from "../app/router";
import { visible } from "../lib/text";
import { Icon, type IconName } from "./Icon";

interface Appearance {
  kind?: "primary" | "danger" | "quiet";
  icon?: IconName;
  small?: boolean;
}

function buttonClass({ kind, small }: Appearance, children: ReactNode): string {
  return ["button", kind, small && "small", !children && "icon-only"].filter(Boolean).join(" ");
}

/**
 * A button without children needs an aria-label. One of kind danger, or that has `busy`, ignores the second click
 * of a double click: its request may have ended by then, or the first click may have made it appear.
 */
export function Button(props: Appearance & { busy?: boolean } & ButtonHTMLAttributes<HTMLButtonElement>) {
  const { kind, icon, small, busy, disabled, onClick, children, ...rest } = props;
  return (
    <button
      type="button"
      className={buttonClass({ kind, small }, children)}
      disabled={disabled || busy}
      title={rest["aria-label"]}
      onClick={(event) =>
        (busy !== undefined || kind === "danger") && event.detail > 1 ? event.preventDefault() : onClick?.(event)
      }
      {...rest}
    >
      {busy ? <span className="spinner" /> : icon && <Icon name={icon} />}
      {children}
    </button>
  );
}

export function LinkButton({ to, children, ...appearance }: Appearance & { to: string; children: ReactNode }) {
  return (
    <Link to={to} className={buttonClass(appearance, children)}>
      {appearance.icon && <Icon name={appearance.icon} />}
      {children}
    </Link>
  );
}

interface FieldProps {
  label: string;
  /** Only screen readers get the label, as in a toolbar. */
  hideLabel?: boolean;
  hint?: ReactNode;
  value: string;
  onChange: (value: string) => void;
}

type Rest<A> = Omit<A, keyof FieldProps>;
type Control = (attributes: { id: string; "aria-describedby"?: string }) => ReactNode;

function Field({ label, hideLabel, hint, children }: Omit<FieldProps, "value" | "onChange"> & { children: Control }) {
  const id = useId();
  return (
    <div className="field">
      <label htmlFor={id} className={hideLabel ? "sr-only" : undefined}>
        {label}
      </label>
      {children({ id, "aria-describedby": hint ? `${id}-hint` : undefined })}
      {hint && (
        <small id={`${id}-hint`} className="muted">
          {hint}
        </small>
      )}
    </div>
  );
}

export function Input({
  label,
  hideLabel,
  hint,
  onChange,
  ...rest
}: FieldProps & Rest<InputHTMLAttributes<HTMLInputElement>>) {
  return (
    <Field label={label} hideLabel={hideLabel} hint={hint}>
      {(ids) => (
        <input
          autoComplete="off"
          spellCheck={false}
          onChange={(event) => onChange(event.target.value)}
          {...ids}
          {...rest}
        />
      )}
    </Field>
  );
}

export function SearchInput(props: FieldProps & Rest<InputHTMLAttributes<HTMLInputElement>>) {
  return (
    <div className="search-input">
      <Icon name="search" />
      <Input type="search" hideLabel placeholder={props.label} {...props} />
    </div>
  );
}

export function TextArea({
  label,
  hideLabel,
  hint,
  onChange,
  ...rest
}: FieldProps & Rest<TextareaHTMLAttributes<HTMLTextAreaElement>>) {
  return (
    <Field label={label} hideLabel={hideLabel} hint={hint}>
      {(ids) => (
        <textarea spellCheck={false} rows={8} onChange={(event) => onChange(event.target.value)} {...ids} {...rest} />
      )}
    </Field>
  );
}

/** Values with their labels. */
export type Options = readonly (readonly [string, string])[];

export function Select({ value, onChange, options, ...field }: FieldProps & { options: Options }) {
  return (
    <Field {...field}>
      {(ids) => (
        <select value={value} onChange={(event) => onChange(event.target.value)} {...ids}>
          {options.map(([option, label]) => (
            <option key={option} value={option}>
              {visible(label)}
            </option>
          ))}
        </select>
      )}
    </Field>
  );
}

export function Checkbox({
  checked,
  onChange,
  children,
}: {
  checked: boolean;
  onChange: (checked: boolean) => void;
  children: ReactNode;
}) {
  return (
    <label className="checkbox">
      <input type="checkbox" checked={checked} onChange={(event) => onChange(event.target.checked)} />
      {children}
    </label>
  );
}

/** A choice among a few values, all of which are in view. */
export function Segmented({
  label,
  value,
  onChange,
  options,
}: Omit<FieldProps, "hint" | "hideLabel"> & { options: Options }) {
  return (
    <div className="segmented" role="group" aria-label={label}>
      {options.map(([option, text]) => (
        <button key={option} type="button" aria-pressed={option === value} onClick={() => onChange(option)}>
          {text}
        </button>
      ))}
    </div>
  );
}
