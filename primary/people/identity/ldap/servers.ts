/** The servers of one directory. They are tried in order until one answers; a server that fails moves to the end. */
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import type { Guard } from '../../../network/guard.js'
import { DirectoryConnection } from './connection.js'
import type { LdapSettings } from './settings.js'

export class DirectoryServers {
  readonly #settings: LdapSettings
  readonly #guard: Guard
  #urls: readonly string[]

  constructor(settings: LdapSettings, guard: Guard) {
    this.#settings = settings
    this.#guard = guard
    this.#urls = settings.urls
  }

  /** Starts `work` again at the next server when one fails. Throws `unavailable` when no server or no time is left. */
  async ask<T>(work: (connection: DirectoryConnection) => Promise<T>, signal: AbortSignal): Promise<T> {
    let fault: unknown
    for (const url of this.#urls)
      try {
        return await this.at(url, work, signal)
      } catch (error) {
        if (!(error instanceof RegistryError) || error.kind !== 'unavailable' || signal.aborted) throw error
        fault = error
        this.#urls = [...this.#urls.filter((one) => one !== url), url]
      }
    throw fault
  }

  async at<T>(url: string, work: (connection: DirectoryConnection) => Promise<T>, signal: AbortSignal): Promise<T> {
    const connection = await DirectoryConnection.open(url, { ...this.#settings, guard: this.#guard }, signal)
    try {
      return await work(connection)
    } finally {
      await connection.close()
    }
  }
}
