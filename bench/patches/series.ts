/** Ten series of public packages above 2 MB, chosen before anything was measured. This machine's npm, pip and mvn download them. */
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { runs } from '../projects/project.js'
import { filledOnce } from '../rig/inputs.js'

export interface PackageSeries {
  format: 'npm' | 'pypi' | 'maven'
  name: string
  versions: readonly string[]
}

export const NUMPY = series('pypi', 'numpy', '2.3.1 2.3.2 2.3.3 2.3.4')
export const DJANGO = series('pypi', 'django', '5.2.4 5.2.5 5.2.6 5.2.7')
export const SERIES: readonly PackageSeries[] = [
  series('npm', 'typescript', '5.8.2 5.8.3 5.9.2 5.9.3'),
  series('npm', '@esbuild/linux-x64', '0.25.8 0.25.9 0.25.10 0.25.11'),
  series('npm', 'next', '15.5.2 15.5.3 15.5.4 15.5.5'),
  series('npm', 'aws-sdk', '2.1689.0 2.1690.0 2.1691.0 2.1692.0'),
  NUMPY,
  series('pypi', 'botocore', '1.40.48 1.40.49 1.40.50 1.40.51'),
  DJANGO,
  series('pypi', 'pandas', '2.3.0 2.3.1 2.3.2 2.3.3'),
  series('maven', 'org.scala-lang:scala-compiler', '2.13.14 2.13.15 2.13.16 2.13.17'),
  series('maven', 'com.google.guava:guava', '33.2.1-jre 33.3.0-jre 33.3.1-jre 33.4.0-jre'),
]

export const ONLY_WHEELS = ['--quiet', '--disable-pip-version-check', '--no-deps', '--only-binary', ':all:']

const DOWNLOADS: Record<PackageSeries['format'], (name: string, version: string, cwd: string) => Promise<string>> = {
  npm: (name, version, cwd) => runs('npm', ['pack', '--no-update-notifier', `${name}@${version}`], { cwd }),
  pypi: (name, version, cwd) => runs('pip', ['download', ...ONLY_WHEELS, `${name}==${version}`], { cwd }),
  maven: (name, version, cwd) =>
    runs('mvn', ['dependency:copy', '-q', `-Dartifact=${name}:${version}`, `-DoutputDirectory=${cwd}`], { cwd }),
}

/** Returns the path of the tarball, wheel or jar of the version with this index. */
export async function packageFile(
  inputs: string,
  { format, name, versions }: PackageSeries,
  at: number,
): Promise<string> {
  const version = versions[at]
  if (version === undefined) throw new Error(`the series ${name} has only ${versions.length} versions`)
  const folder = await filledOnce(join(inputs, format, name, version), (cwd) => DOWNLOADS[format](name, version, cwd))
  const file = (await readdir(folder)).find((one) => /\.(tgz|whl|jar)$/.test(one))
  if (file === undefined) throw new Error(`${folder} holds no package`)
  return join(folder, file)
}

function series(format: PackageSeries['format'], name: string, versions: string): PackageSeries {
  return { format, name, versions: versions.split(' ') }
}
