/** All load generators by name. */
import { cacheEntries } from './cache-entries.js'
import { churn } from './churn.js'
import { download } from './download.js'
import { drain } from './drain.js'
import { pacedPublishes, pacedReads } from './paced.js'
import { publish } from './publish.js'
import { put } from './put.js'

export const loads = { cacheEntries, churn, download, drain, pacedPublishes, pacedReads, publish, put }
export type Loads = typeof loads
