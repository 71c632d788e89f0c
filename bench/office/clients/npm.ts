/** `npm install` without a lock file, `npm ci`, and pnpm with its lock file. None of them runs scripts. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { installed, program } from '../../../test/clients/client.js'
import type { BuildClient, BuildFolder } from './client.js'

const QUIET = ['--ignore-scripts', '--loglevel=error']
const NPM_QUIET = [...QUIET, '--no-audit', '--no-fund']
/** Lock files are kept with this in place of the registry's address. */
const REGISTRY = '$REGISTRY'

const common = {
  format: 'npm',
  projects: [
    { name: 'server', dependencies: 'express@4 pino@9 zod@3 pg@8 jsonwebtoken@9 mocha@10', added: 'axios@1' },
    {
      name: 'frontend',
      dependencies: 'react@18 react-dom@18 vite@5 @vitejs/plugin-react@4 eslint@8',
      added: 'react-redux@9',
    },
  ],
  results: /^node_modules\/.*\/(package\.json|[^/]*\.js)$/,
} as const

export const npm: BuildClient = {
  ...common,
  name: 'npm',
  program: program('npm'),
  build: (build) => install(build, ['install', ...NPM_QUIET]),
}

export const npmCi: BuildClient = {
  ...common,
  name: 'npm-ci',
  program: program('npm'),
  lock: {
    files: ['package-lock.json'],
    write: async (build) => {
      await install(build, ['install', '--package-lock-only', ...NPM_QUIET])
      await replaceInLock(build, build.registry, REGISTRY)
    },
  },
  build: async (build) => {
    await replaceInLock(build, REGISTRY, build.registry)
    await install(build, ['ci', ...NPM_QUIET])
  },
}

export const pnpm: BuildClient = {
  ...common,
  name: 'pnpm',
  program: installed('pnpm', 'pnpm/bin/pnpm.cjs'),
  lock: { files: ['pnpm-lock.yaml'], write: (build) => install(build, ['install', '--lockfile-only', ...QUIET]) },
  build: (build) => install(build, ['install', '--frozen-lockfile', ...QUIET]),
}

async function install({ dependencies, registry, authority, write, run }: BuildFolder, args: string[]): Promise<void> {
  const ranges = Object.fromEntries(dependencies.map((dependency) => dependency.split(/(?<=.)@/)))
  await write({
    'package.json': JSON.stringify({ name: 'app', version: '1.0.0', private: true, dependencies: ranges }),
    '.npmrc': `registry=${registry}/\ncafile=${authority}\nupdate-notifier=false\n`,
  })
  await run(args)
}

async function replaceInLock({ folder, write }: BuildFolder, from: string, to: string): Promise<void> {
  await write({ 'package-lock.json': (await readFile(join(folder, 'package-lock.json'), 'utf8')).replaceAll(from, to) })
}
