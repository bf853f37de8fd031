/** Names with their values, beside each other. */
export function Facts({ of }: { of: [name: string, value: string][] }) {
  return (
    <dl class="facts">
      {of.map(([name, value]) => (
        <div key={name} data-fact={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}
