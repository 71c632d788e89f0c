/** The help of `cairn`, and the verbs of its commands. These tests walk the tree of commands, so they cover new ones too. */
import assert from 'node:assert/strict'
import { tmpdir } from 'node:os'
import { describe, it } from 'node:test'
import type { Command } from 'commander'
import { wordsOf } from '../../deploy/command-pages.js'
import { program } from '../../deploy/program.js'
import { cairn } from './scripted.js'

const below = (command: Command): Command[] => command.commands.flatMap((one) => [one, ...below(one)])
const commands = below(program({ environment: {} } as never))

async function help(line: string): Promise<string> {
  const { code, out, err } = await cairn(line.split(' '), { folder: tmpdir() })
  assert.equal(code, 0, err)
  return out
}

describe('the help', () => {
  it('the help for an unknown command says so, and suggests one', async () => {
    const { code, err } = await cairn(['help', 'serach'], { folder: tmpdir() })
    assert.equal(code, 2)
    assert.match(err, /unknown command 'serach'\s+\(Did you mean search\?\)/)
  })

  it('`cairn help` fits a screen with its prompt, and names every command', async () => {
    const text = await help('help')
    const lines = text.trimEnd().split('\n')
    assert.ok(lines.length <= 23 && lines.every((line) => line.length <= 80), text)
    const words = text.split(/\s+/)
    assert.deepEqual(
      commands.map(wordsOf).filter(([name = '']) => !words.includes(name)),
      [],
    )
    assert.equal(await help('--help'), text)
  })

  it('`cairn help --all` lists every subcommand, and the exit codes', async () => {
    const text = await help('help --all')
    const names = commands.map((command) => wordsOf(command).join(' '))
    assert.deepEqual(
      names.filter((name) => !text.includes(`\n  ${name} `)),
      [],
    )
    assert.match(text, /Exit codes: 0 done/)
  })

  it('the help of a subcommand shows the settings of the primary only with --all', async () => {
    const short = await help('help backup create')
    assert.match(short, /^Usage: cairn backup create .*--full.*--data.*cairn help backup create --all/s)
    assert.doesNotMatch(short, /--storage/)
    assert.match(await help('help backup create --all'), /--storage/)
    assert.match(await help('help rescue --all'), /--storage/)
    assert.match(await help('primary --help'), /--storage/)
  })
})

describe('the verb for removing', () => {
  const VERBS = ['remove', 'delete', 'rm', 'drop']

  it('every command that removes or revokes is called so, and answers to all other verbs', () => {
    const removing = commands.filter((command) => [...VERBS, 'revoke'].includes(command.name()))
    assert.ok(removing.length > 20)
    for (const command of removing) {
      const name = wordsOf(command).join(' ')
      assert.match(command.name(), /^(remove|revoke)$/, name)
      const answering = command.parent?.commands.flatMap((one) => [one.name(), ...one.aliases()]) ?? []
      for (const verb of VERBS) assert.ok(answering.includes(verb), `${name}: ${verb}`)
    }
  })

  it('the help shows `remove`, also when it is asked for with another verb', async () => {
    assert.match(await help('grant drop --help'), /^Usage: cairn grant remove \[options\] <id>\n/)
    assert.doesNotMatch(await help('help grant'), /delete|\|/)
  })
})
