import { Fragment, type ComponentChildren } from "preact";
import { useId, useState } from "preact/hooks";
import type { ApiError } from "../api/client";
import { Problem } from "./loaded";

/** Runs one action at a time, and keeps its result or its error. */
export function useAction<T>() {
  const [state, setState] = useState<{ isBusy?: boolean; result?: T; error?: ApiError }>({});

  async function run(action: () => Promise<T>) {
    if (state.isBusy) return;
    setState({ isBusy: true });
    try {
      setState({ result: await action() });
    } catch (error) {
      setState({ error: error as ApiError });
    }
  }
  return { ...state, run };
}

/** The text of a form's field, by name. */
export type Fields = (name: string) => string;

interface FormProps {
  button: string;
  /** What it resolves with is shown below the form. */
  onSubmit: (field: Fields, data: FormData) => Promise<ComponentChildren | void>;
  /** Empties the fields after a success, so that a second click makes no second object. */
  resets?: boolean;
  beside?: ComponentChildren;
  children?: ComponentChildren;
}

export function Form({ button, onSubmit, resets, beside, children }: FormProps) {
  const { run, isBusy, result, error } = useAction<ComponentChildren | void>();
  const [round, setRound] = useState(0);

  function submit(event: SubmitEvent) {
    event.preventDefault();
    const data = new FormData(event.currentTarget as HTMLFormElement);
    void run(async () => {
      const outcome = await onSubmit((name) => String(data.get(name) ?? ""), data);
      if (resets) setRound(round + 1);
      return outcome;
    });
  }
  return (
    <form onSubmit={submit}>
      <Fragment key={round}>{children}</Fragment>
      <div class="actions">
        <button class="primary" aria-disabled={isBusy}>
          {button}
        </button>
        {beside}
      </div>
      <Problem error={error} />
      <div class="result" role="status">
        {result ?? null}
      </div>
    </form>
  );
}

interface FieldProps {
  label: string;
  name: string;
  initial?: string;
  placeholder?: string;
  required?: boolean;
  isSecret?: boolean;
  /** Makes it a text area. */
  rows?: number;
  /** Makes it a menu. */
  options?: string[];
}

function Control({
  label: _label,
  initial,
  isSecret,
  rows,
  options,
  ...shared
}: FieldProps & { id: string }) {
  const text = { ...shared, defaultValue: initial, spellcheck: false, autocomplete: "off" };
  if (options)
    return (
      <select {...shared}>
        {options.map((option) => (
          <option key={option}>{option}</option>
        ))}
      </select>
    );
  if (rows) return <textarea {...text} rows={rows} />;
  return isSecret ? <input {...text} type="password" /> : <input {...text} autocapitalize="off" />;
}

export function Field(props: FieldProps) {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{props.label}</label>
      <Control {...props} id={id} />
    </div>
  );
}

interface DestroyProps {
  label?: string;
  question: string;
  action: () => Promise<unknown>;
}

/** Asks in place. The button turns into Cancel, so that a double click destroys nothing. */
export function Destroy({ label = "Delete", question, action }: DestroyProps) {
  // The action of the first click is kept: it names the version that the reader has seen.
  const [asked, setAsked] = useState<{ action: DestroyProps["action"] }>();
  const { run, error } = useAction();
  return (
    <>
      <button type="button" onClick={() => setAsked(asked ? undefined : { action })}>
        {asked ? "Cancel" : label}
      </button>
      {asked && (
        <>
          <span role="alert">{question}</span>
          <button
            type="button"
            class="danger"
            onClick={() => run(asked.action).then(() => setAsked(undefined))}
          >
            Yes, {label.toLowerCase()}
          </button>
        </>
      )}
      <Problem error={error} />
    </>
  );
}
