/** By default the damaged inputs are always the same. CAIRN_SEED chooses others, and CAIRN_FUZZ_ROUNDS says how many each reader gets. */
export const SEED = Number(process.env.CAIRN_SEED ?? 1)
export const ROUNDS = Number(process.env.CAIRN_FUZZ_ROUNDS ?? 75)
