/** R as a client. It reads no profile of the machine, where Debian names a public mirror, so it knows only the repository that it is given. */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { newHome, program, type Ran, run, succeeds } from './client.js'

export const R = program('Rscript')

/** Each start of R would attach five more packages, and compile functions that it runs only once. */
const QUICK_START = { R_DEFAULT_PACKAGES: 'utils', R_ENABLE_JIT: '0' }

export interface RPackage {
  name: string
  version: string
  /** Further lines of DESCRIPTION. */
  fields?: string[]
}

/** Runs R code in a new home with an empty library. `profile`: the contents of ~/.Rprofile. */
export async function runR(below: string, profile: string, code: string): Promise<Ran> {
  const home = await newHome(below)
  await mkdir(join(home, 'library'))
  await writeFile(join(home, '.Rprofile'), `${profile}\n`)
  const variables = { ...QUICK_START, R_LIBS: join(home, 'library') }
  return run(R, ['--no-site-file', '-e', code], { cwd: home, home, variables })
}

/** Installs a package with its dependencies, and prints the version that its code reports. */
export function installR(below: string, repository: string, name: string): Promise<Ran> {
  const code = `install.packages("${name}", INSTALL_opts = "--no-test-load"); cat(${name}::which())`
  return runR(below, `options(repos = "${repository}")`, code)
}

/** Downloads the version of a package that R would install, and prints the line with its version. */
export function downloadR(below: string, repository: string, name: string): Promise<Ran> {
  const code = `untar(download.packages("${name}", ".")[, 2]); cat(readLines("${name}/R/which.R"))`
  return runR(below, `options(repos = "${repository}")`, code)
}

/** Builds a source package with R CMD build, and leaves it in `folder` too. */
export async function buildR(folder: string, { name, version, fields = [] }: RPackage) {
  const home = await newHome(folder)
  await mkdir(join(home, name, 'R'), { recursive: true })
  const description = [
    `Package: ${name}`,
    `Version: ${version}`,
    'Title: Counts Pebbles on Beaches',
    'Description: A text\n    of two lines.',
    'Author: Zoë Example',
    'Maintainer: Zoë Example <zoe@people.example>',
    'License: GPL-3',
    'Encoding: UTF-8',
    ...fields,
  ]
  await writeFile(join(home, name, 'DESCRIPTION'), `${description.join('\n')}\n`)
  await writeFile(join(home, name, 'NAMESPACE'), 'export(which)\n')
  await writeFile(join(home, name, 'R', 'which.R'), `which <- function() "this is ${name} ${version}"\n`)
  await succeeds(program('R'), ['--vanilla', 'CMD', 'build', join(home, name)], {
    cwd: folder,
    home,
    variables: QUICK_START,
  })
  const file = `${name}_${version}.tar.gz`
  return { file, bytes: await readFile(join(folder, file)) }
}
