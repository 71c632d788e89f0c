/** Finds the last message in the log of a part that has ended: a plain line, or the newest error among the JSON lines. */

import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { printable } from '../client.js'
import { record } from '../json-record.js'

const ERROR_LEVEL = 50

export function lastSentence(log: string): string | undefined {
  for (const line of log.split('\n').reverse()) {
    const sentence = sentenceOf(line.trim())
    if (sentence !== undefined) return printable(sentence)
  }
  return undefined
}

function sentenceOf(line: string): string | undefined {
  // Skips the lines of a stack trace; its message is above them.
  if (line === '' || /^(at |Node\.js v|\^|node:|\})/.test(line)) return undefined
  if (!line.startsWith('{')) return line.replace(/^cairn: /, '')
  const entry = record(jsonIn(line))
  if (typeof entry.level !== 'number' || entry.level < ERROR_LEVEL) return undefined
  return [entry.error, entry.msg].find((text) => typeof text === 'string')
}
