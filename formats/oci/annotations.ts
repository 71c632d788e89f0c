/** The annotations in a manifest's record (entry.ts) can have thousands of keys, which are slow to parse and which few readers need. */

/** Cuts them out of the text. The markers cannot be inside a text, where quotes are escaped, nor among annotations, which are texts. */
export function withoutAnnotations(meta: string): string {
  const [start, end] = [meta.indexOf(',"annotations":{'), meta.indexOf(',"references":[')]
  return start >= 0 && start < end ? meta.slice(0, start) + meta.slice(end) : meta
}
