/**
 * Tells the id of an advisory from the name of a package. An id that no source has must be an error, because an empty answer about a package
 * of that name would look like an all-clear. A package that is really named like an id can be asked for as `NAME@*`.
 */

/** The databases that publish in the OSV format, by the prefixes of their ids. */
const NUMBERED_BY_YEAR = [
  ...['ALAS2?', 'ALBA', 'ALEA', 'ALSA', 'BIT-[\\w.-]{1,60}', 'CLSA', 'DRUPAL-(?:CORE|CONTRIB)', 'ELSA', 'GLSA', 'GO'],
  ...['GSD', 'HSEC', 'JLSEC', 'LBSEC', 'MAL', 'MGASA', 'OESA', 'OSEC', 'OSV', 'PHSA', 'PSF', 'PYSEC', 'RH[BES]A'],
  ...['R[LX]SA', 'RSEC', 'RUSTSEC', '(?:open)?SUSE-[FORS]U'],
]

const IN_ANY_CASE = [
  // Distributions put their name in front of a CVE, as in DEBIAN-CVE-2024-6387.
  '(?:[A-Z]{1,20}-)?CVE-\\d{4}(?:-\\d{1,20})?',
  `(?:${NUMBERED_BY_YEAR.join('|')})-\\d{4}[-:]\\d[\\d.-]{0,30}`,
  '(?:ASB-A|PUB-A|AZL|DLA|DSA|DTSA|ELA|LSN|USN)-\\d[\\d-]{0,20}',
  'GHSA(?:-\\w{4}){3}',
  '(?:CGA|ECHO|MINI)(?=.{0,14}\\d)(?:-\\w{4}){3}',
]

/** In capitals, any prefix counts, since companies have databases of their own. */
const IN_CAPITALS =
  /^(?:(?:CVE|GHSA|MAL|PYSEC|RUSTSEC|GO|OSV|DSA|DLA|USN|RHSA)-\w{4,5}-[\w-]+|[A-Z][A-Z0-9-]{1,40}-\d{4}[-:]\d[\d-]{0,30})$/

const KNOWN = new RegExp(`^(?:${IN_ANY_CASE.join('|')})$`, 'i')

export function looksLikeAdvisoryId(text: string): boolean {
  return KNOWN.test(text) || IN_CAPITALS.test(text)
}
