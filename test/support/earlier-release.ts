/** The sources of the previous release, from the history of this repository. */
import { execFile, spawnSync } from 'node:child_process'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { packageRoot } from '../../deploy/root.js'

export const RELEASE = '015cd06a'

const run = promisify(execFile)

export const skipWithoutRelease =
  spawnSync('git', ['cat-file', '-e', `${RELEASE}^{commit}`], { cwd: packageRoot() }).status !== 0 &&
  'the Git history lacks that release'

export async function extractRelease(folder: string, paths: readonly string[]): Promise<void> {
  const archive = join(folder, 'sources.tar')
  await mkdir(folder, { recursive: true })
  await run('git', ['archive', '--output', archive, RELEASE, ...paths], { cwd: packageRoot() })
  await run('tar', ['-xf', archive, '-C', folder])
}
