/** A reader with inputs that it accepts, and the ways in which readers take their input. */
export interface FuzzTarget {
  name: string
  /** The member of `Format` that it tries, where a kit must have a target for that member. */
  member?: 'upstream.listing' | 'installed'
  samples: readonly (string | Uint8Array)[]
  /** A promise is awaited, and a generator is read to its end. */
  read(input: Buffer): unknown
  /** Its callers take any error for a damaged input, so only a stack overflow counts. */
  throwsAnything?: true
  /** Why there are no samples on this machine. */
  skip?: string | false
}

export const NEVER = new AbortController().signal

export function ofBytes(name: string, read: (input: Buffer) => unknown, ...samples: FuzzTarget['samples']): FuzzTarget {
  return { name, samples, read }
}

export function ofText(name: string, read: (input: string) => unknown, ...samples: string[]): FuzzTarget {
  return { name, samples, read: (input) => read(input.toString()) }
}

/** The size of the chunks follows from the input, so that a failure can be repeated from the input alone. */
export async function* streamOf(input: Buffer): AsyncGenerator<Buffer> {
  const size = Math.max(1 + (input.reduce((sum, byte) => sum + byte, 0) % 97), input.length >> 3)
  for (let at = 0; at < input.length; at += size) yield input.subarray(at, at + size)
}

export async function writeAll(
  reader: { write(chunk: Buffer): unknown; end(): unknown },
  input: Buffer,
): Promise<void> {
  for await (const chunk of streamOf(input)) await reader.write(chunk)
  await drain(reader.end())
}

export async function drain(result: unknown): Promise<void> {
  const value: unknown = await result
  if (typeof value !== 'object' || value === null || Array.isArray(value) || value instanceof Uint8Array) return
  if (Symbol.asyncIterator in value || Symbol.iterator in value) for await (const _ of value as AsyncIterable<unknown>);
}
