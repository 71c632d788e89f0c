/** The tools of the part `builds`, with the settings of their pages in the manual, and the projects that they build. */
import { cp, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Client, installed, program } from '../../test/clients/client.js'
import { runs } from '../projects/project.js'
import { PROGRAM } from '../rig/cairn.js'
import { filledOnce } from '../rig/inputs.js'
import { CACHE } from './setup.js'

export interface TimedTool {
  /** The scripts below call it by its name. */
  client: Client
  project: string
  /** Fills a new folder with the project. */
  checkOut(folder: string, inputs: string): Promise<unknown>
  /** `folder`: the checkout. `local`: the folder of the tool's own cache. */
  variables(folder: string, local: string): Record<string, string>
  remote(url: string, token: string): Record<string, string>
  /** The shell script that is timed. It writes the file `output`. */
  build: string
  /** A script that prints the tool's statistics, and ends its server. */
  finish?: string
  /** The number of files or packages that were compiled, by what the two scripts have printed. */
  compiled(printed: string): number
}

const ZSTD_MANIFEST = `[package]
name = "sources"
edition = "2024"
[lib]
path = "lib.rs"
[dependencies]
zstd-sys = { version = "=2.3.0", default-features = false }
`
const ZSTD_MAKEFILE = `CFLAGS = -O1 -fPIC -DZSTD_DISABLE_ASM
output: $(patsubst %.c,%.o,$(sort $(wildcard */*.c)))
\tcc -shared -o $@ $^
`

/** Cargo downloads the crate zstd-sys, which contains the sources of the library. */
async function checkOutZstd(folder: string, inputs: string): Promise<void> {
  const fetched = await filledOnce(join(inputs, 'zstd-sys'), async (cwd) => {
    await writeFile(join(cwd, 'Cargo.toml'), ZSTD_MANIFEST)
    await runs('cargo', ['vendor', '--respect-source-config'], { cwd })
  })
  await cp(join(fetched, 'vendor/zstd-sys/zstd/lib'), folder, { recursive: true })
  await writeFile(join(folder, 'Makefile'), ZSTD_MAKEFILE)
}

const ccache: TimedTool = {
  client: installed('ccache', '../build-tools/bin/ccache'),
  project: 'zstd',
  checkOut: checkOutZstd,
  variables: (folder, local) => ({
    CCACHE_BASEDIR: folder,
    CCACHE_DIR: local,
    // ccache does not trust headers that have only just been checked out.
    CCACHE_SLOPPINESS: 'include_file_ctime,include_file_mtime',
  }),
  remote: (url, token) => ({ CCACHE_REMOTE_STORAGE: `${url}/cache/${CACHE}/ccache|bearer-token=${token}` }),
  build: 'make -s -j2 CC="ccache cc"',
  finish: 'ccache --print-stats && ccache --zero-stats',
  compiled: (printed) => Number(/^cache_miss\s+(\d+)/m.exec(printed)?.[1]),
}

const sccache: TimedTool = {
  client: installed('sccache', '../sccache/bin/sccache'),
  project: 'zstd',
  checkOut: checkOutZstd,
  variables: (folder, local) => ({ SCCACHE_BASEDIRS: folder, SCCACHE_DIR: local, SCCACHE_IDLE_TIMEOUT: '120' }),
  remote: (url, token) => ({ SCCACHE_WEBDAV_ENDPOINT: `${url}/cache/${CACHE}/sccache`, SCCACHE_WEBDAV_TOKEN: token }),
  build: 'sccache --start-server && make -s -j2 CC="sccache cc"',
  finish: 'sccache --stop-server',
  compiled: (printed) => Number(/^Cache misses +(\d+)/m.exec(printed)?.[1]),
}

const go: TimedTool = {
  client: program('go'),
  project: 'go vet and the standard library',
  checkOut: (cwd) => runs('go', ['telemetry', 'off'], { cwd, env: { XDG_CONFIG_HOME: cwd } }),
  variables: (folder, local) => ({
    XDG_CONFIG_HOME: folder,
    GOCACHE: local,
    GOCACHEPROG: '',
    GOTOOLCHAIN: 'local',
    GOPROXY: 'off',
    CGO_ENABLED: '0',
  }),
  remote: (url, token) => ({
    GOCACHEPROG: `'${process.execPath}' '${PROGRAM}' cache go ${CACHE}`,
    CAIRN_URL: url,
    CAIRN_TOKEN: token,
  }),
  build: 'go build -trimpath -v -o output cmd/vet 2>&1',
  compiled: (printed) => printed.split('\n').filter(Boolean).length,
}

export const TIMED_TOOLS: readonly TimedTool[] = [ccache, sccache, go]
