import type pg from 'pg'
import { formats } from '../../formats/index.js'
import { LogReader, type LogReaderParts } from '../../primary/events/log-reader.js'

/** A reader that only the test wakes. Failures reach the test through `catchUp`, or through `onError`. */
export function logReaderOf(
  pool: pg.Pool,
  metadata: LogReaderParts['metadata'],
  onError: LogReaderParts['onError'] = () => undefined,
): LogReader {
  return new LogReader({ pool, metadata, formats, onError })
}
