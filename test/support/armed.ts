/**
 * Loaded before the program and each of its threads (`node --import`): arms a failpoint, and hides the variable, which the program refuses as
 * an unknown setting.
 */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'

const setting = process.env.CAIRN_FAILPOINT ?? String(getEnvironmentData('failpoint') ?? '')
setEnvironmentData('failpoint', setting)
process.env.CAIRN_FAILPOINT = setting
await import('../../protocol/runtime/failpoint.js')
delete process.env.CAIRN_FAILPOINT
