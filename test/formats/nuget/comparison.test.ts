/** nuget.exe at upstreams of both versions of the protocol, and dotnet and PowerShell where they are installed. */
import assert from 'node:assert/strict'
import { built } from '../../clients/client.js'
import { DOTNET, DOTNET_VARIABLES, PWSH } from '../../clients/dotnet.js'
import { feed } from '../../support/nuget-feed.js'
import { type Gallery, type GalleryPackage, gallery } from '../../support/nuget-gallery.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine, ComparedStep } from '../comparing/comparison.js'

const NUGET = built('nuget-5')
const UNSTEADY = /\d+ ?ms|[\d.]+ sec\b/g

const packages = (): GalleryPackage[] => [
  { id: 'Moss.Leaf', version: '1.0', normalised: '1.0.0', isUnlisted: true },
  { id: 'Moss.Leaf', version: '1.01.0.0', normalised: '1.1.0' },
  { id: 'Moss.Leaf', version: '1.2.0.20200101' },
  { id: 'Moss.Leaf', version: '2.0.0-Beta.2+build.5' },
  { id: 'Moss.Grün', version: '1.0.0', description: 'Grün und frisch' },
  { id: 'Moss.Stem', version: '0.9.0' },
  { id: 'Moss.Stem', version: '1.0.0', dependencies: { 'moss.leaf': '[1.1.0, 2.0.0)', 'Moss.Grün': '1.0.0' } },
]

function release({ packages: all }: Gallery): void {
  all.push({ id: 'Moss.Stem', version: '1.1.0', dependencies: { 'Moss.Leaf': '[2.0.0-Beta.2]' } })
  all.push({ id: 'Moss.Leaf', version: '3.0.0', isUnlisted: true })
}

/** The configuration names one source, so that the client asks no other. */
function useSource(machine: ComparedMachine, source: string): Promise<void> {
  const add = `<add key="only" value="${source}" allowInsecureConnections="true"/>`
  machine.mask(source, '<source>')
  return machine.write({
    'nuget.config': `<configuration><packageSources><clear/>${add}</packageSources></configuration>`,
  })
}

/** The first step uses one version of the protocol through Cairn, and the second step the other one. */
function nugetSteps(direct: string): ComparedStep<Gallery>[] {
  const install = (machine: ComparedMachine, ...args: string[]) =>
    machine.run(NUGET, ['install', ...args, '-OutputDirectory', 'out', '-NonInteractive'], { unsteady: UNSTEADY })
  return [
    {
      title: 'a client of version 2 installs a tree with odd versions and ids, and lists packages',
      async run(machine) {
        await useSource(machine, machine.url + (machine.isDirect ? direct : 'v2'))
        assert.match((await install(machine, 'moss.stem')).output, /installed 'Moss.Stem 1.0.0'/)
        if (direct === '') await machine.run(NUGET, ['list', 'moss', '-PreRelease'], { isListing: true })
      },
      files: ['out'],
    },
    {
      title: 'a client of version 3 follows a release, and installs an unlisted version by its number',
      change: release,
      isOnNewMachine: true,
      async run(machine) {
        await useSource(machine, machine.url + (machine.isDirect ? direct : 'v3/index.json'))
        assert.match((await install(machine, 'Moss.Stem', '-PreRelease')).output, /installed 'Moss.Stem 1.1.0'/)
        await install(machine, 'Moss.Leaf', '-Version', '1.0')
        if (direct !== '') await machine.run(NUGET, ['search', 'moss'], { isListing: true })
      },
      files: ['out'],
    },
  ]
}

compare({
  format: 'nuget',
  title: 'nuget.exe at a gallery of version 3',
  clients: [NUGET],
  upstream: () => gallery(packages()),
  steps: nugetSteps('index.json'),
})

compare({
  format: 'nuget',
  title: 'nuget.exe at a feed of version 2',
  clients: [NUGET],
  upstream: () => feed(packages()),
  steps: nugetSteps(''),
})

compare({
  format: 'nuget',
  title: 'dotnet at a gallery of version 3',
  clients: [DOTNET],
  upstream: () => {
    const deprecation = { reasons: ['Legacy'], message: 'Use ferns', alternatePackage: { id: 'Fern', range: '*' } }
    const vulnerabilities = [{ advisoryUrl: 'https://advisories.test/1', severity: '2' }]
    return gallery([...packages(), { id: 'Moss.Old', version: '1.0.0', fields: { deprecation, vulnerabilities } }])
  },
  steps: [
    {
      title:
        'restores with a lock file, warns of a vulnerability, and lists what is deprecated, vulnerable and outdated',
      async run(machine) {
        await useSource(machine, `${machine.url}index.json`)
        const references = Object.entries({ 'Moss.Stem': '1.*', 'Moss.Old': '0.5', 'Moss.Leaf': '1.1.0' })
          .map(([id, version]) => `<PackageReference Include="${id}" Version="${version}"/>`)
          .join('')
        await machine.write({
          'app.csproj': `<Project Sdk="Microsoft.NET.Sdk"><PropertyGroup><TargetFramework>net10.0</TargetFramework></PropertyGroup><ItemGroup>${references}</ItemGroup></Project>`,
        })
        const options = { variables: DOTNET_VARIABLES, unsteady: UNSTEADY }
        const { output } = await machine.run(DOTNET, ['restore', '--use-lock-file', '--disable-build-servers'], options)
        assert.match(output, /NU1903/)
        for (const what of ['--deprecated', '--vulnerable', '--outdated'])
          await machine.run(DOTNET, ['list', 'package', '--no-restore', what], { ...options, isListing: true })
      },
      files: ['packages.lock.json', '../home/.nuget/packages'],
    },
  ],
})

compare({
  format: 'nuget',
  title: 'PowerShell at a feed of version 2',
  clients: [PWSH],
  upstream: () => {
    const module = (id: string, version: string, more: Partial<GalleryPackage> = {}): GalleryPackage => ({
      id,
      version,
      tags: 'PSModule PSCommand_Get-Moss',
      files: [{ name: `${id}.psd1`, content: `@{ ModuleVersion = '${version.split('-')[0]}' }` }],
      fields: { Authors: 'Ann, Bob', CompanyName: 'Acme' },
      ...more,
    })
    const fern = module('Fern', '1.0.0', { dependencies: { Moss: '[1.0.0]' } })
    return feed([module('Moss', '1.0.0'), module('Moss', '2.0.0-Preview1'), fern])
  },
  steps: [
    {
      title: 'finds modules, and saves one with its dependency',
      async run(machine) {
        const script = `$ErrorActionPreference = 'Stop'
Unregister-PSResourceRepository PSGallery
Register-PSResourceRepository -Name only -Uri ${machine.url.replace(/\/$/, '')} -ApiVersion V2 -Trusted
foreach ($name in 'Moss', 'Fe*') {
  Find-PSResource $name -Prerelease | Select-Object Name, Version, Prerelease, Author, CompanyName, PublishedDate, Tags, AdditionalMetadata | ConvertTo-Json
}
Save-PSResource Fern -Path (New-Item -ItemType Directory out)`
        await machine.write({ 'job.ps1': script })
        await machine.run(PWSH, ['-NoProfile', '-File', 'job.ps1'], { variables: DOTNET_VARIABLES, isListing: true })
      },
      files: ['out', 'out/Moss/1.0.0/Moss.psd1'],
    },
  ],
})
