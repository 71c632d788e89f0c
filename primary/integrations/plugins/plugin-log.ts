/** What plugins print, and why they failed. Lines are written in batches, so no run waits for them; a crash may lose the last second. */
import type pg from 'pg'
import { SerialQueue } from '../../../protocol/runtime/turn.js'

export interface PluginLogLine {
  id: string
  at: string
  isFailure: boolean
  text: string
}

/** The number of lines that are kept for each plugin. */
const KEPT_LINES = 1000
const GATHER_MS = 1000

export class PluginLog {
  readonly #db: Pick<pg.Pool, 'query'>
  readonly #onError: (error: unknown) => void
  readonly #turn = new SerialQueue()
  #waiting = new Map<string, Omit<PluginLogLine, 'id'>[]>()
  #timer: NodeJS.Timeout | undefined

  constructor(db: Pick<pg.Pool, 'query'>, onError: (error: unknown) => void) {
    this.#db = db
    this.#onError = onError
  }

  add(plugin: string, line: Omit<PluginLogLine, 'id'>): void {
    const lines = this.#waiting.get(plugin) ?? []
    if (lines.push(line) > KEPT_LINES) lines.shift()
    this.#waiting.set(plugin, lines)
    this.#timer ??= setTimeout(() => void this.flush(), GATHER_MS).unref()
  }

  /** Never rejects. */
  flush(): Promise<void> {
    return this.#turn.run(async () => {
      clearTimeout(this.#timer)
      this.#timer = undefined
      const waiting = this.#waiting
      this.#waiting = new Map()
      for (const [plugin, lines] of waiting) await this.#write(plugin, lines).catch(this.#onError)
    })
  }

  /** Newest first. `after`: id of the last line of the previous page. */
  async lines(
    plugin: string,
    { limit, after }: { limit: number; after?: string | undefined },
  ): Promise<PluginLogLine[]> {
    await this.flush()
    const { rows } = await this.#db.query<{ id: string; at: Date; is_failure: boolean; text: string }>(
      'select * from plugin_log where plugin = $1 and ($2::bigint is null or id < $2) order by id desc limit $3',
      [plugin, after ?? null, limit],
    )
    return rows.map(({ id, at, is_failure, text }) => ({ id, at: at.toISOString(), isFailure: is_failure, text }))
  }

  async #write(plugin: string, lines: readonly Omit<PluginLogLine, 'id'>[]): Promise<void> {
    await this.#db.query(
      `insert into plugin_log (plugin, at, is_failure, text) select name, a, f, t
       from plugin, unnest($2::timestamptz[], $3::boolean[], $4::text[]) with ordinality as new (a, f, t, n)
       where name = $1 order by n`,
      [plugin, lines.map(({ at }) => at), lines.map(({ isFailure }) => isFailure), lines.map(({ text }) => text)],
    )
    await this.#db.query(
      `delete from plugin_log where plugin = $1
       and id <= (select id from plugin_log where plugin = $1 order by id desc offset $2 limit 1)`,
      [plugin, KEPT_LINES],
    )
  }
}
