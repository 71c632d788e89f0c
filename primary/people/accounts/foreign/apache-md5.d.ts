/** The package has no types of its own. */
declare module 'apache-md5' {
  /** Takes one character for each byte. `setting` begins with `$1$SALT` or `$apr1$SALT`. Returns the whole hash. */
  export default function apacheMd5(password: string, setting: string): string
}
