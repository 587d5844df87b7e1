// The fields of an action's dialog (action.tsx). The browser keeps their values, and the action reads
// them by name.
import type { ComponentChildren } from "preact";

interface Common {
  name: string;
  label: string;
  hint?: string;
}

export interface Choice {
  value: string;
  text: string;
}

function Entry({ name, label, hint, children }: Common & { children: ComponentChildren }) {
  return (
    <div class="entry">
      <label for={`field-${name}`}>{label}</label>
      {children}
      {hint && <small id={`field-${name}-hint`} class="soft">{hint}</small>}
    </div>
  );
}

const attributesOf = ({ name, hint }: Common) => ({ id: `field-${name}`, name, "aria-describedby": hint && `field-${name}-hint` });

export function TextField(props: Common & { value?: string; required?: boolean; type?: "password" | "date" }) {
  const { value, required, type } = props;
  const autocomplete = type === "password" ? "new-password" : "off";
  return (
    <Entry {...props}>
      <input {...attributesOf(props)} type={type as "text" | undefined} defaultValue={value} required={required} autocomplete={autocomplete} autocapitalize="none" spellcheck={false} />
    </Entry>
  );
}

export function NumberField(props: Common & { value?: number; min: number; max?: number; required?: boolean }) {
  const { value, min, max, required } = props;
  return <Entry {...props}><input {...attributesOf(props)} type="number" defaultValue={value?.toString()} min={min} max={max} required={required} /></Entry>;
}

export function LinesField(props: Common & { value: string }) {
  return <Entry {...props}><textarea {...attributesOf(props)} rows={4} defaultValue={props.value} spellcheck={false} /></Entry>;
}

export function ChoiceField(props: Common & { choices: Choice[]; value?: string }) {
  return (
    <Entry {...props}>
      <select {...attributesOf(props)} required>
        {props.choices.map(({ value, text }) => <option key={value} value={value} selected={value === props.value}>{text}</option>)}
      </select>
    </Entry>
  );
}

export function CheckFields({ name, label, choices, checked = [] }: Common & { choices: string[]; checked?: string[] }) {
  return (
    <fieldset>
      <legend>{label}</legend>
      {choices.map((choice) => (
        <label key={choice}><input type="checkbox" name={name} value={choice} defaultChecked={checked.includes(choice)} /> {choice}</label>
      ))}
    </fieldset>
  );
}

export const choicesOf = (values: string[]): Choice[] => values.map((value) => ({ value, text: value }));

export function textOf(values: FormData, name: string): string {
  return String(values.get(name) ?? "").trim();
}

export function textsOf(values: FormData, name: string): string[] {
  return values.getAll(name).map(String);
}
