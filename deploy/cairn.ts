#!/usr/bin/env -S MALLOC_MMAP_THRESHOLD_=131072 node
/** Runs the program `cairn`. Everything else is in files that the build bundles: see build.mjs. */
import { homedir } from 'node:os'

const args = process.argv.slice(2)
const isForGo = /^cache\ngo\n\w[^\n]*(?:\n--url\n[^\n]+)?$/.test(args.join('\n'))
const { runProgram } = await (isForGo ? import('./build-cache/go/command.js') : import('./program.js'))
const code = await runProgram(args, {
  out: process.stdout,
  err: process.stderr,
  input: process.stdin,
  watched: process.stderr.isTTY === true,
  interactive: process.stdin.isTTY === true && process.stderr.isTTY === true,
  environment: process.env,
  home: homedir(),
  platform: process.platform,
  folder: process.cwd(),
})
// Idle connections must not keep the process running.
process.exitCode = code
process.stdout.write('', () => process.exit(code))
