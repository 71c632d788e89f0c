/** What the console and the commands call a refused version, by the code of the rule that refuses it. */
export const REFUSAL_WORDS = {
  blocked: 'blocked',
  cooldown: 'too new',
  reserved: 'reserved',
  withdrawn: 'withdrawn',
  held: 'quarantined',
  rejected: 'rejected',
  malware: 'malware',
  vulnerable: 'vulnerable',
} as const

/** The same for everything that guards count as stopped, which includes publishes and promotions. */
export const STOPPED_WORDS = {
  ...REFUSAL_WORDS,
  freeze: 'emergency stop',
  unsigned: 'not signed',
  plugin: 'refused by a plugin',
  stage: 'refused by a stage',
} as const
