/** `cairn plugin new` and `cairn plugin test`, for those who write a plugin. Neither needs a registry. */
import { existsSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { Command, Option } from 'commander'
import { printable } from '../client.js'
import { usageError } from '../exit-code.js'
import { packageRoot } from '../root.js'
import type { Terminal } from '../terminal.js'
import { readJsonFile, readTextFile } from './input-file.js'
import { repeatable } from './options.js'
import { assignments } from './plugin-choices.js'

const EXAMPLES = ['licence-gate', 'lookalike-names', 'own-ci', 'held-ticket']
const TYPES = 'cairn-plugin.d.ts'

export function newPluginCommand(terminal: Terminal): Command {
  return new Command('new')
    .description('write a plugin to start from, with its tests and types, into this folder')
    .argument('<name>')
    .addOption(new Option('--like <example>', 'start from an example').choices(EXAMPLES))
    .action(async (name: string, { like = 'template' }: { like?: string }) => {
      if (!/^[a-z0-9][a-z0-9._-]{0,62}$/.test(name))
        throw usageError('The name must be 1 to 63 of a-z, 0-9, ".", "_" and "-"')
      const read = (file: string) => readFile(join(packageRoot(), 'deploy', 'plugins', file), 'utf8')
      const source = (await read(`${like}.js`)).replace(`name: '${like}'`, `name: '${name}'`)
      const files = new Map([
        [`${name}.js`, source.replace(`test ${like}.js`, `test ${name}.js`)],
        [`${name}.test.json`, await read(`${like}.test.json`)],
      ])
      const taken = [...files.keys()].find((file) => existsSync(resolve(terminal.folder, file)))
      if (taken) throw usageError(`${taken} exists already`)
      files.set(TYPES, await read(TYPES))
      for (const [file, text] of files) await writeFile(resolve(terminal.folder, file), text)
      terminal.out.write(`Wrote ${[...files.keys()].join(', ')}\nNext: cairn plugin test ${name}.js\n`)
    })
}

export function testPluginCommand(terminal: Terminal): Command {
  return new Command('test')
    .description(
      'run a plugin on this machine, in the sandbox of the registry, against recorded events and a sample package',
    )
    .argument('<file>')
    .option('--cases <file>', `as ${TYPES} describes; default: NAME.test.json beside the plugin, or else samples`)
    .option('--set <name=value>', 'a setting; can be repeated', repeatable)
    .action(async (file: string, flags: { cases?: string; set?: string[] }) => {
      const source = await readTextFile(file, terminal)
      const beside = `${file.replace(/\.m?js$/, '')}.test.json`
      const path = flags.cases ?? (existsSync(resolve(terminal.folder, beside)) ? beside : undefined)
      const tests = path === undefined ? undefined : await readJsonFile(path, terminal)
      const { runCases } = await import('../../primary/integrations/plugins/test-cases.js')
      let failed = 0
      for await (const { title, lines, expected } of runCases(source, tests, assignments(flags.set ?? []))) {
        const notes = [...lines, ...(expected ? [`expected: ${expected.join(' | ') || 'nothing'}`] : [])]
        const shown = [`${expected ? 'FAILED' : 'ok'}  ${title}`, ...notes.map((line) => `      ${line}`)]
        terminal.out.write(`${shown.map(printable).join('\n')}\n`)
        if (expected) failed++
      }
      if (failed > 0) throw new Error(`${failed} ${failed === 1 ? 'case' : 'cases'} failed`)
    })
}
