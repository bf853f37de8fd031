// Which keys and values the scenario's JSON schema allows at a place in a YAML text. It goes by indentation, so it works
// while the text is incomplete, but not within braces.

export interface Schema {
  $ref?: string;
  $defs?: Record<string, Schema>;
  description?: string;
  type?: string | string[];
  enum?: unknown[];
  properties?: Record<string, Schema | boolean>;
  additionalProperties?: Schema | boolean;
  items?: Schema | boolean;
  anyOf?: Schema[];
  oneOf?: Schema[];
  allOf?: Schema[];
  else?: Schema;
}

export interface Suggestion {
  label: string;
  /** What replaces the word before the cursor. */
  text: string;
  description: string | undefined;
}

/** Stands for an item of a list in a path. */
const ITEM = Symbol("item");

type Step = string | typeof ITEM;

/** Indentation, dashes, and a key whose value follows on the next lines. */
const LINE = /^( *)((?:- +)*)(?:(["']?)([^#]*?)\3:\s*(?:#.*)?$)?/;

/** The end of a text in a key, or in the value after one. */
const TYPED = /^( *)((?:- +)*)(?:([\w-]+): +)?([\w-]*)$/;

/** What may follow a text, and how many of its last characters that replaces. */
export function suggest(root: Schema, textBefore: string): { length: number; suggestions: Suggestion[] } | null {
  const lines = textBefore.split("\n");
  const [, indentation, dashes = "", key, word = ""] = lines.pop()?.match(TYPED) ?? [];
  if (indentation === undefined) {
    return null;
  }
  const items: Step[] = [...dashes.matchAll(/-/g)].map(() => ITEM);
  const path = [...findPath(lines, indentation.length, dashes !== ""), ...items, ...(key === undefined ? [] : [key])];
  const schemas = path.reduce((outer, step) => outer.flatMap((one) => enter(root, one, step)), expand(root, root));
  const found = key === undefined ? schemas.flatMap((one) => listKeys(root, one)) : schemas.flatMap(listValues);
  const suggestions = found.filter((one, at) => found.findIndex(({ label }) => label === one.label) === at);
  return { length: word.length, suggestions };
}

/** The keys and items around a line that begins in this column. A list may begin in the column of its key. */
function findPath(lines: string[], column: number, isItem: boolean): Step[] {
  const path: Step[] = [];
  let [limit, isInList] = [column, isItem];
  for (const line of lines.reverse().filter((one) => !/^\s*(#|$)/.test(one))) {
    const [, indentation = "", dashes = "", , key] = line.match(LINE) ?? [];
    const keyColumn = indentation.length + dashes.length;
    if (key !== undefined && (keyColumn < limit || (isInList && keyColumn === limit))) {
      path.unshift(key);
      [limit, isInList] = [keyColumn, false];
    }
    for (const { index } of [...dashes.matchAll(/-/g)].reverse()) {
      if (indentation.length + index < limit) {
        path.unshift(ITEM);
        [limit, isInList] = [indentation.length + index, true];
      }
    }
  }
  return path;
}

/** A schema, and all that it refers to or chooses from. */
function expand(root: Schema, schema: Schema | boolean | undefined): Schema[] {
  if (typeof schema !== "object") {
    return [];
  }
  const referred = schema.$ref === undefined ? undefined : root.$defs?.[schema.$ref.replace("#/$defs/", "")];
  const branches = [(schema as Record<string, Schema | undefined>).then, schema.else];
  const parts = [referred, ...(schema.anyOf ?? []), ...(schema.oneOf ?? []), ...(schema.allOf ?? []), ...branches];
  return [schema, ...parts.flatMap((part) => expand(root, part))];
}

function enter(root: Schema, schema: Schema, step: Step): Schema[] {
  if (step === ITEM) {
    return expand(root, schema.items);
  }
  const { properties = {}, additionalProperties } = schema;
  return expand(root, Object.hasOwn(properties, step) ? properties[step] : additionalProperties);
}

function listKeys(root: Schema, { properties = {} }: Schema): Suggestion[] {
  return Object.entries(properties).map(([label, schema]) => ({
    label,
    text: `${label}: `,
    description: expand(root, schema).find((one) => one.description)?.description,
  }));
}

function listValues(schema: Schema): Suggestion[] {
  const values = schema.enum ?? ([schema.type].flat().includes("boolean") ? [true, false] : []);
  return values.map(String).map((label) => ({ label, text: label, description: undefined }));
}
