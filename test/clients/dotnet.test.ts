/**
 * The SDK of .NET and PowerShell with the lines that users copy, at a private repository: a library is pushed with its symbols, added to a
 * project, and restored by lock file; a module is published and installed.
 */
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { nuget } from '../../formats/nuget.js'
import { TOKEN } from '../../protocol/format/client-guide.js'
import { guidesOf } from '../../protocol/format/client-lines.js'
import { stepsOf } from '../../protocol/format/guide-text.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { newHome, program, type RunOptions, succeeds } from './client.js'
import { DOTNET, DOTNET_VARIABLES, PWSH } from './dotnet.js'
import { checkLockFile } from './lock-files.js'

const SHELL = program('sh')
/** micromamba, which brings them, is on few machines. */
const skip = DOTNET.command ? false : 'dotnet is not installed; .ci/clients dotnet installs it'
const LIBRARY =
  '<Project Sdk="Microsoft.NET.Sdk"><PropertyGroup><TargetFramework>net10.0</TargetFramework><RestorePackagesWithLockFile>true</RestorePackagesWithLockFile><IncludeSymbols>true</IncludeSymbols><SymbolPackageFormat>snupkg</SymbolPackageFormat></PropertyGroup></Project>'
const MODULE = "@{ RootModule = 'Fern.psm1'; ModuleVersion = '1.0.0'; Author = 'Ann'; Description = 'About ferns' }"

describe('dotnet and PowerShell', { skip }, () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    const draft = { key: 'closed', name: 'closed', format: 'nuget', repo_type: 'local', is_public: false }
    await fleet.api('POST', '/api/v1/repositories', draft)
    await until(async () => (await fetch(`${fleet.nodeUrls[0]}/repository/closed/v3/index.json`)).status === 401)
  })
  after(() => fleet?.close())

  it('pushes a library with its symbols, adds it to a project, and restores by lock file', async () => {
    const author = await folder('Moss.Leaf')
    await paste(author, 'dotnet pack -o .')
    await paste(author, ...lines('dotnet', 'primary', 'Moss.Leaf', 'Set up', 'Publish'))
    const symbols = `${fleet.primaryUrl}/repository/closed/v3/package/moss.leaf/1.0.0/moss.leaf.1.0.0.snupkg`
    assert.equal((await fetch(symbols, { headers: { authorization: fleet.admin } })).status, 200)

    const user = await folder('App')
    await paste(user, ...lines('dotnet', 'node', 'Moss.Leaf', 'Set up', 'Install'))
    await paste(user, 'dotnet restore --locked-mode')
    assert.match(await readFile(join(user.cwd, 'packages.lock.json'), 'utf8'), /"Moss\.Leaf"[^}]*"resolved": "1\.0\.0"/)
    await checkLockFile(user.cwd, 'packages.lock.json', fleet.nodeUrls[0] ?? '', 'closed', token())
  })

  it('publishes a module of PowerShell, and installs it', async () => {
    const at = await folder('Fern')
    await mkdir(join(at.cwd, 'Fern'))
    await writeFile(join(at.cwd, 'Fern', 'Fern.psd1'), MODULE)
    await writeFile(join(at.cwd, 'Fern', 'Fern.psm1'), "function Get-Fern { 'a fern' }")
    const script = [...lines('PowerShell', 'primary', 'Fern', 'Set up', 'Log in', 'Publish', 'Install'), 'Get-Fern']
    assert.match(await succeeds(PWSH, ['-NoProfile', '-Command', script.join('\n')], at), /a fern/)
  })

  const token = () => fleet.admin.replace('Bearer ', '')

  /** The lines of a client as the page that connects it shows them. */
  function lines(client: string, at: 'primary' | 'node', name: string, ...titles: string[]): string[] {
    const base = `${at === 'primary' ? fleet.primaryUrl : fleet.nodeUrls[0]}/repository/closed`
    const guide = guidesOf(nuget, { base, key: 'closed', user: 'admin', isPublic: false }).find(
      (one) => one.client === client,
    )
    const steps = guide ? stepsOf(guide, true) : []
    return titles.map((title) =>
      (steps.find((step) => step.title === title) ?? assert.fail(title)).code
        .replaceAll(TOKEN, token())
        .replaceAll(/your-package|YourModule/g, name),
    )
  }

  /** A project in a home whose settings name no source, so that nothing but this fleet is asked. */
  async function folder(name: string): Promise<RunOptions> {
    const home = await newHome(fleet.dir)
    await mkdir(join(home, '.nuget', 'NuGet'), { recursive: true })
    await writeFile(join(home, '.nuget', 'NuGet', 'NuGet.Config'), '<configuration><packageSources /></configuration>')
    const cwd = await mkdtemp(join(home, 'project-'))
    await writeFile(join(cwd, `${name}.csproj`), LIBRARY)
    return { home, cwd, variables: DOTNET_VARIABLES }
  }

  function paste(at: RunOptions, ...script: string[]): Promise<string> {
    return succeeds(SHELL, ['-ec', script.join('\n')], at)
  }
})
