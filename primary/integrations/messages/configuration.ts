/** The mail server in configuration files. One that the process was started with is not part of it. */
import type pg from 'pg'
import { mailServerResource } from '../../../protocol/rest/resources/mail-server.js'
import { type ConfigurationSection, settingsSectionOf } from '../../../protocol/rest/resources/section.js'
import { MailSetup, type MailSetupParts } from './mail-setup.js'

type MailConfigurationParts = MailSetupParts & { pool: pg.Pool; mailSetup: MailSetup }

export const tables = ['mail_server']

export async function rehearse(parts: MailConfigurationParts): Promise<object> {
  const mailSetup = new MailSetup({ ...parts, storage: { ...parts.storage, pool: parts.pool } })
  await mailSetup.load()
  return { mailSetup }
}

export function sections({ mailSetup }: MailConfigurationParts): ConfigurationSection[] {
  const read = () => (mailSetup.saved ? [mailSetup.saved] : [])
  return [{ ...settingsSectionOf(mailServerResource, 'password'), read }]
}
