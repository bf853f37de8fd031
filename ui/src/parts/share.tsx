/** A value on a bar that shows its share of the total. */
export function Share({ of, text }: { of: number; text: string }) {
  const width = Math.min(Math.max(of, 0), 1) * 100;
  return (
    <span class="share" style={{ backgroundSize: `${width.toFixed(1)}% 100%` }}>
      {text}
    </span>
  );
}
