/**
 * The line between a primary and a further worker, through Postgres. Neither needs the other's address or a shared secret, and a worker
 * finds whichever primary is active. Each side has one connection, with which it writes, listens and reads. Any error ends the line.
 */
import { deserialize, serialize } from 'node:v8'
import type pg from 'pg'
import { openPool } from '../../database/postgres/pool.js'
import type { WorkerLine } from './line.js'
import { workerAdmission } from './worker-table.js'

const WRITE = `with sent as (
    insert into worker_message (worker, is_for_worker, body)
    select $1, $2, body from unnest($3::bytea[]) with ordinality as t(body, at) order by at)
  select pg_notify($4, '')`
const READ = `with taken as (delete from worker_message where worker = $1 and is_for_worker = $2 returning id, body)
  select body from taken order by id`

export class Mailbox implements WorkerLine {
  readonly #id: string
  readonly #isWorker: boolean
  readonly #ending = Promise.withResolvers<string>()
  readonly #listener = Promise.withResolvers<(message: unknown) => void>()
  readonly #outgoing: Buffer[] = []
  #wake = Promise.withResolvers<void>()
  #hasMail = true
  #isOpen = true

  /** `id`: of the worker, whose row must exist. The connection counts as the worker's, so superseding it ends the line at both sides. */
  constructor(url: string, id: string, side: 'primary' | 'worker') {
    this.#id = id
    this.#isWorker = side === 'worker'
    const pool = openPool({ url, connections: 1, onLost: () => undefined, admission: workerAdmission(id, false) })
    void this.#carry(pool)
      .then(
        () => 'was ended',
        (error: unknown) => `has lost its connection to the database (${(error as Error).message})`,
      )
      .then(async (reason) => {
        this.#isOpen = false
        await pool.end()
        this.#ending.resolve(reason)
      })
  }

  get ended(): Promise<string> {
    return this.#ending.promise
  }

  send(message: unknown): void {
    if (!this.#isOpen) return
    this.#outgoing.push(serialize(message))
    this.#wake.resolve()
  }

  onMessage(listener: (message: unknown) => void): void {
    this.#listener.resolve(listener)
  }

  end(): void {
    this.#isOpen = false
    this.#wake.resolve()
  }

  async #carry(pool: pg.Pool): Promise<void> {
    const client = await pool.connect()
    const look = (): void => {
      this.#hasMail = true
      this.#wake.resolve()
    }
    try {
      // After an error the next query fails, which ends the line.
      client.on('notification', look).on('error', look)
      // A crash of Postgres ends the line anyway, so messages need not reach its disk.
      await client.query(`set synchronous_commit = off; listen "${this.#bell(this.#isWorker)}"`)
      const listener = await this.#listener.promise
      while (this.#isOpen) {
        this.#wake = Promise.withResolvers()
        if (this.#outgoing.length > 0)
          await client.query(WRITE, [this.#id, !this.#isWorker, this.#outgoing.splice(0), this.#bell(!this.#isWorker)])
        else if (!this.#hasMail) await this.#wake.promise
        if (!this.#hasMail) continue
        this.#hasMail = false
        const { rows } = await client.query<{ body: Buffer }>(READ, [this.#id, this.#isWorker])
        for (const { body } of rows) if (this.#isOpen) listener(deserialize(body))
      }
    } finally {
      client.release(true)
    }
  }

  #bell(isForWorker: boolean): string {
    return `${isForWorker ? 'to' : 'from'} ${this.#id}`
  }
}
