/** Moves a member of a new virtual repository up by one place. The button stays where it is in the document, so that it keeps the focus. */
export const MEMBER_ORDER_SCRIPT = `
document.addEventListener('click', ({ target }) => {
  const row = target.closest?.('[data-move-up]')?.closest('li')
  if (!row?.previousElementSibling) return
  row.after(row.previousElementSibling)
  row.dispatchEvent(new Event('input', { bubbles: true }))
})
`
