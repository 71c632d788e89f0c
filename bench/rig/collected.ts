/** Preloaded into a measured process (`--import`). It runs the garbage collector on SIGUSR2, so that only memory in use is measured. */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as () => void

process.on('SIGUSR2', () => collect())
