import type { OwnOption } from "../types";

/** The name of the field of an option. */
const fieldOf = (option: OwnOption) => `option.${option.name}`;

/** Asks for the options that a locustfile adds; nothing when it adds none. */
export function OptionFields({ options }: { options: OwnOption[] }) {
  const shown = options.filter((option) => option.is_shown);
  if (shown.length === 0) {
    return null;
  }
  return (
    <details open>
      <summary>Locustfile options</summary>
      {shown.map((option) => (
        <OptionField key={option.name} option={option} />
      ))}
    </details>
  );
}

/** What an option is called, and what it is for. */
function Title({ option: { name, help } }: { option: OwnOption }) {
  return (
    <span>
      {name}
      {help !== null && <span class="hint"> – {help}</span>}
    </span>
  );
}

function OptionField({ option }: { option: OwnOption }) {
  const { value, choices, is_multiple, is_required, is_secret } = option;
  const name = fieldOf(option);
  if (typeof value === "boolean") {
    return (
      <label class="tick">
        <input type="checkbox" name={name} defaultChecked={value} />
        <Title option={option} />
      </label>
    );
  }
  const values = (Array.isArray(value) ? value : [value ?? ""]).map(String);
  if (choices.length > 0) {
    return (
      <label>
        <Title option={option} />
        <select name={name} multiple={is_multiple} required={is_required}>
          {!is_multiple && value === null && <option value="">–</option>}
          {choices.map(String).map((choice) => (
            <option key={choice} value={choice} selected={values.includes(choice)}>
              {choice}
            </option>
          ))}
        </select>
      </label>
    );
  }
  const field = { name, defaultValue: values.join(", "), required: is_required, autocomplete: "off" };
  if (is_secret) {
    return (
      <label>
        <Title option={option} />
        <input type="password" placeholder="unchanged" {...field} />
      </label>
    );
  }
  return (
    <label>
      <Title option={option} />
      <input type="text" {...field} />
    </label>
  );
}

/** What was chosen, as the masters take it: the texts of each option. */
export function chosenOptions(form: FormData, options: OwnOption[]): Record<string, string[]> {
  const texts = (option: OwnOption) =>
    typeof option.value === "boolean" ? [String(form.has(fieldOf(option)))] : form.getAll(fieldOf(option)).map(String);
  return Object.fromEntries(options.filter((option) => option.is_shown).map((option) => [option.name, texts(option)]));
}
