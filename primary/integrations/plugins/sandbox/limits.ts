/**
 * What one run of a plugin may use. Of the engine's own limits, only the one on the depth of calls was found to hold:
 *
 * - Its memory limit does not count the size of a block: with a limit of 16 MiB, a plugin took all 128 MiB that there were. The maximum of
 *   the WebAssembly memory holds. For the same reason it collects cycles too late, so a thread is replaced once half of that is in use.
 * - Its interrupt handler is not called inside built-ins, such as `indexOf` on a huge array. Ending the thread always works.
 * - Its stack limit comes too late in the parser, which overflows the stack of the thread. That ends the thread, and nothing else.
 */
export const MEMORY_BYTES = 64 * 1024 * 1024
export const STACK_BYTES = 256 * 1024
/** All that a run hands to the host: its result, its requests and its log. */
export const OUTPUT_CHARACTERS = 1024 * 1024
export const LOG_LINES = 100
export const HOST_CALLS = 250
/** For one reply to `fetch`, and for one file. */
export const READ_BYTES = 1024 * 1024
/** For the code outside of the plugin's functions. */
export const LOAD_MS = 10_000
