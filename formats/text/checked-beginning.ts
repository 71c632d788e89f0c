/** Tells a file of an upstream from a server's excuse with the status 200, where no checksum can. */
import { RegistryError } from '../../protocol/runtime/errors.js'

/** Excuses are labelled as text, JSON or XML. */
export function isLabelledAsText(type = ''): boolean {
  return /^(?:text\/|application\/(?:[\w.-]{1,60}\+)?(?:json|xml)\b)/i.test(type)
}

/** Throws `invalid` unless the first bytes match, read as Latin-1. */
export async function checkBeginning(
  path: string,
  body: AsyncIterable<Uint8Array>,
  pattern: RegExp,
  headBytes = 1024,
): Promise<void> {
  let head = ''
  for await (const chunk of body) {
    head += Buffer.from(chunk.subarray(0, headBytes - head.length)).toString('latin1')
    if (head.length >= headBytes) break
  }
  if (!pattern.test(head)) throw new RegistryError('invalid', `${path} does not begin as such a file does`)
}
