/** Roles: named sets of actions. Built-in roles cannot be changed. */
import type { ResourceFields } from '../../../protocol/rest/resources/field.js'
import { changeableFields } from '../../../protocol/rest/resources/resource.js'
import { roleResource, type ShownRole } from '../../../protocol/rest/resources/role.js'
import type { FieldBuilder } from '../../fields.js'
import { type Content, html } from '../../html.js'
import type { AdminPage, PageContext } from '../page.js'
import { controlsOf } from '../resource-form.js'
import { handlerOf, listPage } from '../resource-pages.js'
import { ACTION_CHOICES, verbsOf } from './right-words.js'

const list = listPage(roleResource, {
  purpose: 'A role is a named set of actions.',
  cells: {
    Actions: (role) => verbsOf(role.actions),
    Kind: null,
    // The other built-in descriptions only repeat the actions.
    Description: (role) => ((!role.is_built_in || role.actions.includes('audit')) && role.description) || '—',
    '': (role, context) =>
      role.is_built_in ? html`<span class="tag">built in</span>` : context.administers && roleForms(role, context),
  },
  controls: (builder) => roleControls(builder, roleResource.fields),
  create: handlerOf(roleResource, 'create', { body }),
  handlers: {
    change: handlerOf(roleResource, 'update', { body, notice: 'Changed the role {name} for everybody who has it.' }),
    remove: handlerOf(roleResource, 'delete'),
  },
})

export const rolePages: readonly AdminPage[] = [list]

function roleForms(role: ShownRole, { forms }: PageContext): Content {
  const of = role.name
  return html`<div class="actions">${[
    forms.form('change', { button: 'Save', of, closed: 'Edit' }, (builder) =>
      roleControls(builder, changeableFields(roleResource), role),
    ),
    forms.form('remove', { button: 'Remove', of, label: `Remove role ${of}` }),
  ]}</div>`
}

/** The actions have the same labels as in the form for a grant. */
function roleControls(builder: FieldBuilder, fields: ResourceFields, saved?: ShownRole): Content {
  return [
    Object.values(controlsOf(builder, fields, saved)),
    builder.checks('action', 'May', ACTION_CHOICES, saved?.actions),
  ]
}

function body(plain: object, form: URLSearchParams): object {
  return { ...plain, actions: form.getAll('action') }
}
