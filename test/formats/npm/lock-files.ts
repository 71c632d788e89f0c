/** The lock files of npm. */

import { SUM } from '../../fuzz/format-targets.js'
import { type LockFileCases, writtenByTool } from '../kit-parts/lock-files.js'

const TREE = [
  '@esbuild/darwin-arm64 0.21.5 sha512:0f0a97',
  '@esbuild/linux-x64 0.21.5 sha512:d6b61d',
  'is-number 6.0.0 sha512:5aed55',
  'is-odd 3.0.0 sha512:db4e2f',
  'is-odd 3.0.1 sha512:090a67',
]

const LINUX = 'linux/amd64'
const LINUX_ONLY = (line: string): boolean => !line.includes('darwin')
const WITHOUT_SUMS = TREE.map((line) => line.replace(/ sha512.*$/, ''))
const BASE64 = `${'A'.repeat(86)}==`
const TARBALL = 'https://upstream.test/@a/leaf/-/leaf-1.0.0.tgz'

const NPM = {
  version: '1.0.0',
  resolved: TARBALL,
  integrity: `sha512-${BASE64}`,
  os: ['linux'],
  cpu: ['!arm'],
  optional: true,
}

export function lockFiles(): LockFileCases {
  return {
    samples: [
      { ...writtenByTool('npm', 'package-lock-v1.json'), found: TREE },
      { ...writtenByTool('npm', 'package-lock-v2.json'), found: TREE },
      { ...writtenByTool('npm', 'package-lock-v3.json'), found: TREE },
      { ...writtenByTool('npm', 'package-lock-v3.json'), platform: LINUX, found: TREE.filter(LINUX_ONLY) },
      { ...writtenByTool('npm', 'pnpm-lock-v5.yaml'), found: TREE },
      { ...writtenByTool('npm', 'pnpm-lock-v6.yaml'), found: TREE },
      { ...writtenByTool('npm', 'pnpm-lock-v9.yaml'), found: TREE },
      { ...writtenByTool('npm', 'pnpm-lock-v9.yaml'), platform: LINUX, found: TREE.filter(LINUX_ONLY) },
      { ...writtenByTool('npm', 'yarn-v1.lock'), found: TREE },
      { ...writtenByTool('npm', 'yarn-v4.lock'), found: WITHOUT_SUMS },
      { ...writtenByTool('npm', 'yarn-v4.lock'), platform: LINUX, found: WITHOUT_SUMS.filter(LINUX_ONLY) },
      {
        what: 'folders, links, bundles, aliases and Git repositories',
        name: 'package-lock.json',
        text: JSON.stringify({
          lockfileVersion: 3,
          packages: {
            '': {},
            'packages/own': { version: '1.0.0' },
            'node_modules/own': { resolved: 'packages/own', link: true },
            'node_modules/a': { version: '1.0.0', resolved: 'https://example.test/any/where/@s%2fa/-/a-1.0.0.tgz' },
            'node_modules/a/node_modules/b': { version: '2.0.0', inBundle: true },
            'node_modules/c': { name: 'd', version: '3.0.0' },
            'node_modules/e': { version: '4.0.0', resolved: 'git+ssh://git@example.test/e.git#abc' },
            'node_modules/f': {
              version: '5.0.0',
              resolved: 'https://example.test/download/f/5.0.0',
              integrity: 'sha1-AAAAAAAAAAAAAAAAAAAAAAAAAAA=',
            },
            'node_modules/g': { version: '6.0.0', resolved: 'https://example.test/g/archive/abc' },
          },
        }),
        found: ['@s/a 1.0.0', 'd 3.0.0', 'f 5.0.0 sha1:000000'],
        elsewhere: ['e (git+ssh://git@example.test/e.git#abc)', 'g (https://example.test/g/archive/abc)'],
      },
      {
        what: 'an entry without a version',
        name: 'package-lock.json',
        text: JSON.stringify({ lockfileVersion: 3, packages: { 'node_modules/a': { peer: true } } }),
        found: [],
        unchecked: ['a'],
      },
      {
        what: 'an entry without a version',
        name: 'yarn.lock',
        text: '# yarn lockfile v1\n\na@^1.0.0:\n\tversion "1.0.1"\n',
        found: [],
        unchecked: ['a'],
      },
      {
        what: 'an entry without a version',
        name: 'pnpm-lock.yaml',
        text: "lockfileVersion: '9.0'\npackages:\n  a:\n    resolution: {integrity: sha512-AA}\n",
        found: [],
        unchecked: ['a'],
      },
      {
        name: 'package-lock.json',
        text: JSON.stringify({
          lockfileVersion: 3,
          packages: { '': { name: 'app' }, 'node_modules/@a/leaf': NPM, 'node_modules/b': { link: true } },
        }),
        found: ['@a/leaf 1.0.0 sha512:000000'],
      },
      {
        name: 'package-lock.json',
        text: JSON.stringify({
          lockfileVersion: 1,
          dependencies: { '@a/leaf': { ...NPM, dependencies: { b: { version: 'npm:c@1.0.0' } } } },
        }),
        found: ['@a/leaf 1.0.0 sha512:000000', 'c 1.0.0'],
      },
      {
        name: 'yarn.lock',
        text: `# yarn lockfile v1\n\n"@a/leaf@^1", "@a/leaf@1":\n  version "1.0.0"\n  resolved "${TARBALL}#${SUM.slice(24)}"\n  integrity sha512-${BASE64}\n`,
        found: ['@a/leaf 1.0.0 sha512:000000'],
      },
      {
        name: 'yarn.lock',
        text: `__metadata:\n  version: 8\n\n"leaf@npm:^1":\n  version: 1.0.0\n  resolution: "leaf@npm:1.0.0"\n  conditions: os=linux & cpu=x64\n`,
        found: ['leaf 1.0.0'],
      },
      {
        name: 'pnpm-lock.yaml',
        text: `lockfileVersion: '9.0'\npackages:\n  '@a/leaf@1.0.0(b@2.0.0)':\n    resolution: {integrity: sha512-${BASE64}, tarball: ${TARBALL}}\n    os: [linux]\n`,
        found: ['@a/leaf 1.0.0 sha512:000000'],
      },
    ],
    refused: [
      ['package-lock.json', '{'],
      ['package-lock.json', '[]'],
      ['package-lock.json', '{"name":"a"}'],
      ['pnpm-lock.yaml', 'a: b'],
      ['pnpm-lock.yaml', "lockfileVersion: '9.0'\npackages:\n    a@1.0.0:\n        resolution: {}\n"],
      ['pnpm-lock.yaml', "lockfileVersion: '9.0'\npackages:\n  a@1.0.0:\n    resolution: {}\n<<<<<<< HEAD\n"],
      ['yarn.lock', 'a: b'],
    ],
  }
}
