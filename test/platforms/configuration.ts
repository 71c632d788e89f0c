/** A file for `cairn apply` with these repositories. It applies only where the variable DEPLOY_PASSWORD is set. */
export function configurationOf(...keys: string[]): string {
  const user = 'users:\n  - { username: deploy, password: { env: DEPLOY_PASSWORD } }\n'
  return `${user}repositories:\n${keys.map((key) => `  - { key: ${key}, format: generic }\n`).join('')}`
}
