/** Damages a valid input in the ways that readers get wrong: lengths, ends, nesting, repetition, and values of another type. */
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import type { Random } from '../support/random.js'

const WORDS = [
  ...'\0\n\r\t "\'\\<>&;:,.=/()[]{}*?!#%@+-~^$|é\u2028\ufeff😀',
  ...[
    '\r\n',
    '\n\n',
    '..',
    '%zz',
    '%00',
    '&#x110000;',
    '&#0;',
    '\\ud800',
    '\\u',
    '<!--',
    '<![CDATA[',
    '&a ',
    '*a',
    '- ',
  ],
  ...['0', '-1', '1e999', '4294967296', '9'.repeat(30), 'null', '__proto__', 'constructor', 'toString'],
]
const NUMBERS = [0, 1, 0x7f, 0x80, 0xff, 0x7fff, 0xffff, 0x7fff_ffff, 0x8000_0000, 0xffff_fffe, 0xffff_ffff]
/** JSON texts. The object with `toString` cannot be turned into a string. */
const VALUES = [
  ...[
    'null',
    'true',
    '0',
    '-1',
    '1.5',
    '1e999',
    '1e18',
    '""',
    '"%"',
    '"\\ud800"',
    '"__proto__"',
    '"constructor"',
    '"http://["',
  ],
  ...['[]', '[null]', '[[]]', '[1]', '{}', '{"toString":1}', '[{"toString":1}]', '{"__proto__":null}', '{"a":null}'],
]
/** A text, a number or a word in JSON, YAML, TOML or XML. */
const TOKEN = /"[^"\n]*"|[\w.+-]+/g

/** `repeats`: how often a piece may be repeated. Recursion overflows the stack at about ten thousand. */
export function mutated(sample: Buffer, random: Random, repeats: number): Buffer {
  let input = sample
  for (let count = random.pick([1, 1, 1, 2, 2, 4]); count > 0 && input.length < repeats; count--)
    input = withValue(input, random, repeats) ?? withBytes(input, random, repeats)
  return input
}

function withBytes(input: Buffer, random: Random, repeats: number): Buffer {
  // Binary formats are mostly padding, so a byte that says something is preferred.
  const at =
    [1, 2, 3].map(() => random.below(input.length)).find((one) => input[one] !== 0) ?? random.below(input.length)
  const piece = input.subarray(at, at + 1 + random.below(random.pick([2, 8, 40])))
  const put = (bytes: Uint8Array | string, replaced: number, start = at) =>
    Buffer.concat([input.subarray(0, start), Buffer.from(bytes), input.subarray(start + replaced)])
  const word = random.pick(WORDS)
  const times = random.below(20) === 0 ? repeats : 2 + random.below(20)
  const number = Buffer.alloc(4)
  number.writeUInt32LE(random.pick(NUMBERS))
  const field = number.subarray(0, random.pick([1, 2, 4]))
  const withToken = (text: string) => {
    const tokens = [...input.toString('latin1').matchAll(TOKEN)]
    const token = tokens[random.below(tokens.length)]
    return token ? put(text, token[0].length, token.index) : input
  }
  return random.pick([
    () => put(Buffer.of((input[at] ?? 0) ^ (1 << random.below(8))), 1),
    () => put(random.bytes(1), 1),
    () => put(field, field.length),
    () => put(field.reverse(), field.length),
    () => put(word, Buffer.byteLength(word)),
    () => put(word, 0),
    () => put('', piece.length),
    () => put(piece, 0, random.below(input.length)),
    () => put(Buffer.alloc(Math.min(piece.length * times, 4 * repeats), piece), 0),
    () => put(word.repeat(times), 0),
    () => withToken(word),
    () => withToken(random.pick(VALUES)),
    () => input.subarray(0, at),
  ])()
}

/** Replaces one value of a JSON document, which stays well-formed. undefined: the input is none, or its bytes are to be changed. */
function withValue(input: Buffer, random: Random, repeats: number): Buffer | undefined {
  const document = jsonIn(input.toString())
  if (typeof document !== 'object' || random.below(4) === 0 || input.includes('[[[[')) return undefined
  let count = 0
  JSON.stringify(document, (_, value: unknown) => {
    count++
    return value
  })
  let left = random.below(count)
  let text = random.pick(VALUES)
  if (random.below(50) === 0) text = '['.repeat(repeats) + ']'.repeat(repeats)
  const marked = JSON.stringify(document, (_, value: unknown) => {
    if (left-- !== 0) return value
    if (typeof value === 'string' && random.below(2) === 0)
      text = JSON.stringify(withBytes(Buffer.from(value), random, repeats).toString())
    return '\0mark'
  })
  return Buffer.from(marked.replace('"\\u0000mark"', () => text))
}
