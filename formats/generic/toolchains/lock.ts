/** The files in which projects pin their toolchains, so that `cairn prefetch` and `cairn ready` cover what a new machine downloads first. */
import type { LockSupport } from '../../../protocol/format/lock-file.js'
import { findAddresses } from './addresses.js'
import { readMiseLock } from './mise.js'
import { findNode, NODE, readNodeVersion } from './node.js'
import { findRust, RUST, readRustToolchain } from './rust.js'
import { readWrapperProperties } from './wrappers.js'

export const lock: LockSupport = {
  names: '.nvmrc, .node-version, rust-toolchain.toml, mise.lock, gradle-wrapper.properties, maven-wrapper.properties',
  files: [
    { name: /\.nvmrc|\.node-version/, read: readNodeVersion },
    { name: /rust-toolchain(?:\.toml)?/, read: readRustToolchain },
    { name: /\.?mise(?:\.[\w-]+){0,2}\.lock/, read: readMiseLock },
    { name: /(?:gradle|maven)-wrapper\.properties/, read: readWrapperProperties },
  ],
  find: async (repository, locked, platform) => {
    if (locked.package === NODE) return findNode(repository, locked, platform)
    return locked.package === RUST ? findRust(repository, locked, platform) : findAddresses(repository, locked)
  },
}
