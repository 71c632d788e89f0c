#!/usr/bin/env node
/**
 * The entry point of the small client. Its first line is plain, because the shims that npm writes for Windows understand no other.
 *
 * The list of commands is printed as the build has recorded it, since making it would load every command.
 */
import { existsSync, readFileSync } from 'node:fs'

const recordedHelp = new URL('../help.txt', import.meta.url)
const asksForHelp = ['--help', '-h', 'help'].includes(process.argv.slice(2).join(' '))

// A reader such as `head` may close the pipe early.
if (asksForHelp && existsSync(recordedHelp))
  process.stdout.on('error', () => undefined).write(readFileSync(recordedHelp))
else await import('../cairn.js')
