/**
 * Runs every line of every guide twice: as written in sh, and translated in the real PowerShell 7. The programs only record their arguments,
 * variables and input, and these must be the same. PowerShell runs a second time with the rules that version 5.1 has for arguments.
 */
import assert from 'node:assert/strict'
import { chmod, mkdir, mkdtemp, readdir, readFile, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { built as builtFile } from '../../deploy/root.js'
import { formats } from '../../formats/index.js'
import { guidesOf } from '../../protocol/format/client-lines.js'
import { stepsOf } from '../../protocol/format/guide-text.js'
import { inPowerShell } from '../../protocol/format/powershell.js'
import { writeFiles } from '../deploy/connect/laptop.js'
import { cairn } from '../deploy/scripted.js'
import { built, type Client, missing, program, succeeds } from './client.js'

const pwsh = built('pwsh')
const QUIET = {
  POWERSHELL_TELEMETRY_OPTOUT: '1',
  POWERSHELL_UPDATECHECK: 'Off',
  DOTNET_SYSTEM_GLOBALIZATION_INVARIANT: '1',
}
const RECORDER = `#!/bin/sh
name="\${0##*/}"
{ printf '[%s]' "\${name%.exe}" "$@"; env | grep -E 'h\\.example|TOKEN|^YARN_|^FLIT_|^HF_' | sort; [ "$1" != credential ] || cat; echo; } >> "$HOME/calls"`

/** The commands of all clients that have a translation, apart from those that are written for PowerShell. */
function allCommands(): string[] {
  const repository = { base: 'http://h.example:8080/repository/k', key: 'k', user: 'ann', isPublic: false }
  const guides = formats.flatMap((format) =>
    [undefined, ...(format.upstream?.presets ?? [])].flatMap((preset) =>
      guidesOf(format, {
        ...repository,
        platform: 'win32',
        mirroredSite: preset === undefined ? undefined : { preset, addresses: ['https://a.example/b/'] },
      }),
    ),
  )
  const steps = guides
    .filter(({ client }) => !client.startsWith('PowerShell'))
    .flatMap((guide) => [...stepsOf(guide, true), ...(guide.installOnce ? [guide.installOnce] : [])])
  const codes = steps
    .filter(({ file, code }) => file === undefined && inPowerShell(code))
    .map(({ code }) => code.replace(/^(?:Add-Content|curl.*rustup-init).*/gm, ''))
  return [...new Set(codes), `cairn get 'it'\\''s ’$(x) Zoë' @scope.dev/a -Da.b=c 1.10 a,b`]
}

describe('PowerShell', missing(pwsh), () => {
  let folder: string
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-powershell-'))
  })
  after(() => rm(folder, { recursive: true, force: true }))

  it('gives programs and files the same as sh does, for the lines of every client', async () => {
    const commands = allCommands()
    assert.ok(commands.length > 100)
    const bin = join(folder, 'bin')
    await writeFiles(bin, { recorder: RECORDER })
    await chmod(join(bin, 'recorder'), 0o755)
    // No real client is on the PATH.
    for (const name of ['env', 'grep', 'sort', 'cat', 'mkdir'])
      await symlink(program(name).command?.[0] ?? '', join(bin, name))
    const names = commands.join('\n').matchAll(/(?:^|&& |\| )(?:\w+=\S+(?: env \w+\))? )*([a-z][\w-]*)/gm)
    for (const name of new Set([...names].map(([, name = '']) => name).concat('curl.exe')))
      await symlink('recorder', join(bin, name)).catch(() => undefined)

    const outcome = async (shell: Client, args: string[], lines: string[]): Promise<Record<string, string>> => {
      const home = join(folder, 'home')
      await rm(home, { recursive: true, force: true })
      await mkdir(join(home, '.git', 'info'), { recursive: true })
      await writeFiles(home, { gradlew: RECORDER, mvnw: RECORDER })
      for (const name of ['gradlew', 'mvnw']) await chmod(join(home, name), 0o755)
      await writeFiles(folder, { 'lines.ps1': lines.join('\n') })
      const own = { XDG_CACHE_HOME: folder, XDG_CONFIG_HOME: folder, XDG_DATA_HOME: folder, TMPDIR: folder }
      const variables = { ...QUIET, ...own, PATH: bin, APPDATA: home, CAIRN_TOKEN: 'secret' }
      await succeeds(shell, [...args, join(folder, 'lines.ps1')], { cwd: home, home, variables })
      const files = (await readdir(home, { recursive: true, withFileTypes: true })).filter((one) => one.isFile())
      const paths = files.map(({ parentPath, name }) => join(parentPath, name))
      return Object.fromEntries(await Promise.all(paths.map(async (path) => [path, await readFile(path, 'utf8')])))
    }
    // Each step begins with the same variables.
    const expected = await outcome(
      program('sh'),
      ['-e'],
      commands.map((code) => `(\n${code}\n)`),
    )
    const reset =
      'Get-ChildItem Env: | Where-Object { $_.Name -cnotin $known } | Remove-Item; $env:CAIRN_TOKEN = "secret"'
    const translated = commands.flatMap((code) => [inPowerShell(code) ?? '', reset])
    for (const passing of ['Standard', 'Legacy']) {
      const start = `$ErrorActionPreference = 'Stop'; $known = (Get-ChildItem Env:).Name; $PSNativeCommandArgumentPassing = '${passing}'`
      assert.deepEqual(await outcome(pwsh, ['-NoProfile', '-File'], [start, ...translated]), expected, passing)
    }
  })

  it('completes the commands and options of cairn', async () => {
    const { out } = await cairn(['completion', 'powershell'], { folder })
    const asking = ['cairn conn', 'cairn token cre', 'cairn connect --yes --un', 'cairn repo create a --type '].map(
      (line) => `(TabExpansion2 '${line}' ${line.length}).CompletionMatches.CompletionText`,
    )
    await writeFiles(folder, { 'complete.ps1': [out, ...asking].join('\n') })
    await writeFiles(folder, {
      'own/cairn': `#!/bin/sh\nexec '${process.execPath}' '${builtFile('deploy/cairn.js')}' "$@"`,
    })
    await chmod(join(folder, 'own/cairn'), 0o755)
    const options = { cwd: folder, home: folder, variables: { ...QUIET, TMPDIR: folder, PATH: join(folder, 'own') } }
    assert.equal(
      await succeeds(pwsh, ['-NoProfile', '-File', 'complete.ps1'], options),
      'connect\ncreate\n--undo\nlocal\nremote\nvirtual\n',
    )
  })
})
