import { useLook } from "../hooks";
import type { ApiDocument, Operation, Schema } from "../openapi";
import { Waiting } from "../parts/notice";
import { Badge } from "../parts/verdict";
import { isDistributed, useCluster } from "../sharing";

/** Deeper than any body is. */
const DEPTH_MAX = 4;

/** What programs can ask of the masters, from the document that these give of themselves. */
export function ApiPage() {
  const looked = useLook<ApiDocument>("api/v1/openapi.json", "until answered");
  const hasCluster = isDistributed(useCluster());
  const api = looked.value;
  if (api === null) {
    return <Waiting looked={looked} />;
  }
  const operations = Object.entries(api.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ path, method, operation })),
  );
  const topics = [...new Set(operations.flatMap(({ operation }) => operation.tags))];
  return (
    <div class="api">
      <p>
        {hasCluster && api.info.description} Generate a client from the{" "}
        <a href="api/v1/openapi.json">OpenAPI document</a>.
      </p>
      {topics.map((topic) => (
        <section key={topic}>
          <h2>{topic}</h2>
          {operations
            .filter(({ operation }) => operation.tags.includes(topic))
            .map(({ path, method, operation }) => (
              <details key={`${method} ${path}`}>
                <summary>
                  <Badge word={method.toUpperCase()} tone={method === "get" ? "calm" : "warning"} />
                  <code>{path}</code>
                  <span class="muted">{operation.summary}</span>
                </summary>
                <Described operation={operation} schemas={api.components.schemas} />
              </details>
            ))}
        </section>
      ))}
    </div>
  );
}

type Schemas = Record<string, Schema>;

function Described({ operation, schemas }: { operation: Operation; schemas: Schemas }) {
  const asked = operation.parameters?.filter((parameter) => parameter.in === "query") ?? [];
  const taken = Object.entries(operation.requestBody?.content ?? {});
  const [status, good] = Object.entries(operation.responses).find(([code]) => Number(code) < 300) ?? ["", null];
  const failures = Object.keys(operation.responses).filter((code) => Number(code) >= 400);
  return (
    <dl>
      {asked.length > 0 && <dt>Query</dt>}
      {asked.map((parameter) => (
        <dd key={parameter.name}>
          <code>{parameter.name}</code> {parameter.description}
        </dd>
      ))}
      {taken.map(([media, { schema }]) => (
        <Body key={media} title="Request body" media={media} schema={schema} schemas={schemas} />
      ))}
      {Object.entries(good?.content ?? {}).map(([media, { schema }]) => (
        <Body key={media} title={`Response ${status}`} media={media} schema={schema} schemas={schemas} />
      ))}
      {good !== null && good.content === undefined && <dt>Response {status}</dt>}
      <dt>Error statuses</dt>
      <dd>{failures.join(", ")}</dd>
    </dl>
  );
}

interface BodyProps {
  title: string;
  media: string;
  schema: Schema;
  schemas: Schemas;
}

function Body({ title, media, schema, schemas }: BodyProps) {
  return (
    <>
      <dt>
        {title} <span class="muted">{media}</span>
      </dt>
      <dd>
        <Keys schema={schema} schemas={schemas} depth={0} />
      </dd>
    </>
  );
}

/** The keys of an object, or of each object of a list. */
function Keys({ schema, schemas, depth }: { schema: Schema; schemas: Schemas; depth: number }) {
  const known = resolved(schema, schemas);
  const properties = Object.entries(known.properties ?? {});
  if (properties.length === 0 || depth > DEPTH_MAX) {
    return depth === 0 ? <span class="muted">{kindOf(schema, schemas)}</span> : null;
  }
  return (
    <ul>
      {properties.map(([name, property]) => (
        <li key={name}>
          <code>{name}</code> <span class="muted">{kindOf(property, schemas)}</span>{" "}
          {known.required?.includes(name) && <em>required</em>} {property.description}
          <Keys schema={property} schemas={schemas} depth={depth + 1} />
        </li>
      ))}
    </ul>
  );
}

/** Behind references, lists and what may be null. */
function resolved(schema: Schema, schemas: Schemas): Schema {
  const inner = schema.items ?? schema.oneOf?.find((one) => one.type !== "null");
  if (inner !== undefined) {
    return resolved(inner, schemas);
  }
  const named = schemas[schema.$ref?.split("/").at(-1) ?? ""];
  return named === undefined ? schema : resolved(named, schemas);
}

function kindOf(schema: Schema, schemas: Schemas): string {
  if (schema.items !== undefined) {
    return `list of ${kindOf(schema.items, schemas)}`;
  }
  const known = resolved(schema, schemas);
  if (known.enum !== undefined) {
    return known.enum.map((word) => word ?? "null").join(", ");
  }
  return [known.type ?? "object"].flat().join(" or ");
}
