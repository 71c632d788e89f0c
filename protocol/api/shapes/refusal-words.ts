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
