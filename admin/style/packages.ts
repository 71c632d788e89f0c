/** Styles of the pages about packages and files. */
export const PACKAGES = `
/* Pages of repositories, packages and files. */
.package-head { display: flex; align-items: start; gap: .9rem; margin: .3rem 0 1rem; }
.package-head > div { min-width: 0; }
.package-head > .format { flex: none; }
.package-head > .format svg { width: 3.4rem; height: 3.4rem; }
.package-name { position: relative; display: flex; flex-wrap: wrap; align-items: center; gap: .3rem .8rem; }
.package-name h1 { margin: 0; }
.lead { font-size: 1.05rem; overflow-wrap: anywhere; }
.package-head .lead { margin: .1rem 0 0; color: var(--soft); }
.version-menu { position: relative; margin: 0; border-color: var(--field); }
.version-menu summary { padding: .1rem .7rem; list-style: none; font-weight: 600; overflow-wrap: anywhere; }
.version-menu summary::-webkit-details-marker { display: none; }
.version-menu summary::after { content: ''; display: inline-block; width: .4rem; height: .4rem; margin: 0 0 .2rem .6rem; border: solid var(--soft); border-width: 0 2px 2px 0; transform: rotate(45deg); }
.version-menu > ul { position: absolute; z-index: 1; width: 21rem; margin: .3rem 0 0; padding: .3rem; list-style: none; background: var(--card); border: 1px solid var(--line); border-radius: var(--radius); box-shadow: 0 .6rem 2rem rgb(0 0 0 / .2); }
.version-menu a { display: flex; justify-content: space-between; align-items: baseline; gap: 1rem; padding: .35rem .6rem; border-radius: .3rem; color: inherit; text-decoration: none; overflow-wrap: anywhere; }
.version-menu a:is(:hover, [aria-current]) { background: var(--raised); }
.version-menu li:last-child a { color: var(--accent); }
.glance .facts { grid-template-columns: repeat(auto-fit, minmax(min(100%, 8rem), 1fr)); margin-bottom: 1.25rem; padding: .8rem 1rem; background: var(--card); border: 1px solid var(--line); border-radius: var(--radius); }
.advisories { margin-bottom: 1.5rem; }
.package { display: grid; grid-template-columns: minmax(0, 1fr); gap: 0 2.5rem; }
@media (min-width: 60rem) { .package { grid-template-columns: minmax(0, 1fr) 18rem; align-items: start; } }
.package .facts { grid-template-columns: repeat(auto-fill, minmax(8rem, 1fr)); gap: .9rem 1rem; margin-bottom: 1rem; }
.links { list-style: none; padding: 0; display: flex; flex-wrap: wrap; gap: .3rem 1.2rem; }
section.install { margin-bottom: 1.5rem; }
.install .copyable { margin-bottom: .4rem; }

.copyable { display: flex; align-items: start; margin: 0 0 1rem; background: var(--raised); border-radius: .4rem; }
.copyable pre { flex: 1; min-width: 0; margin: 0; border: 0; white-space: pre-wrap; overflow-wrap: anywhere; user-select: all; }
.copyable pre:has(span) { overflow-wrap: normal; }
.copyable span { display: inline-block; }
.copyable span span { white-space: pre; }
.copy, td .copy { display: none; margin: .55rem .5rem 0 0; padding: .15rem .6rem; font-size: .8125rem; }
@media (scripting: enabled) { .copy, td .copy { display: block; } }
details > .copyable { margin: 0 .9rem .9rem; }
details.more > :is(.copyable, .scroll) { margin: .3rem 0; }
td .copyable { align-items: center; margin: 0; }
td .copyable pre { padding: .3rem .6rem; font-size: .8125rem; }
td .copy { margin: .2rem; }

/* Each tab is a radio button, followed by its content. */
.clients { display: flex; flex-wrap: wrap; gap: .4rem .2rem; }
.clients > label { position: relative; padding: .2rem .7rem; border-radius: 1rem; color: var(--soft); font-size: .875rem; cursor: pointer; }
.clients > label input { position: absolute; inset: 0; width: 100%; height: 100%; opacity: 0; cursor: pointer; }
.clients > label:hover { color: var(--ink); }
.clients > label:has(:checked) { background: var(--accent-ground); color: var(--accent); font-weight: 600; }
.clients > label:has(:focus-visible) { outline: 2px solid var(--accent); }
.clients > .guide { display: none; order: 1; width: 100%; }
.clients > label:has(:checked) + .guide { display: block; }
.guide h3 { margin: .6rem 0 .4rem; font-size: .9375rem; }
.guide .note { margin-bottom: .4rem; }
.connect { max-width: 64rem; }
.connect > section { margin-bottom: 1.75rem; }
.places a { padding: .4rem 1.1rem; font-size: 1rem; border-radius: 2rem; }
.connect form.fields { display: flex; flex-wrap: wrap; align-items: end; margin: 0; }
.connect form .field { width: auto; }
.credentials { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 17rem), 1fr)); gap: .9rem; font-size: .9375rem; }
.credentials .card > :last-child { margin-bottom: 0; }

.versions .pick { margin-right: .4rem; vertical-align: -.15rem; }
.versions tbody th { min-width: 11rem; }
.versions td:has(> time) { white-space: nowrap; }
.versions tr:has(.copyable) > * { vertical-align: middle; }
.versions tbody th:has(.pick) > small { margin-left: 1.7rem; }
.versions s, .versions s a, .removed-versions s { color: var(--soft); }
.tag, .command { font-weight: 400; }
.command, .path { overflow-wrap: anywhere; }
.row-actions { display: flex; justify-content: end; gap: 1rem; white-space: nowrap; }
.question { max-width: 44rem; }
.question form.fields[method=post] > button { background: var(--bad); border-color: var(--bad); color: var(--card); }

.history { max-width: 56rem; padding: 0; list-style: none; }
.history li { position: relative; display: flex; justify-content: space-between; align-items: baseline; gap: 0 1.5rem; margin-left: .35rem; padding: .45rem 0 .45rem 1.3rem; border-left: 2px solid var(--line); }
.history li::before { content: ''; position: absolute; top: .85rem; left: calc(-.35rem - 1px); width: .7rem; height: .7rem; border-radius: 50%; background: var(--field); }
.history .good::before { background: var(--good); }
.history .wait::before { background: var(--wait); }
.history .bad::before { background: var(--bad); }
.history p { margin: 0; min-width: 0; overflow-wrap: anywhere; }
.history time { color: var(--soft); font-size: .875rem; }
.package .history li { flex-direction: column; padding-block: .3rem; font-size: .9375rem; }
.package .history li::before { top: .7rem; }
@media (max-width: 40rem) {
  .package-head > .format svg { width: 2.4rem; height: 2.4rem; }
  .version-menu { position: static; }
  .version-menu > ul { left: -3.3rem; width: calc(100vw - 2rem); }
  .row-actions { justify-content: start; margin-top: .3rem; }
  .history li { flex-direction: column; }
  .copyable pre { padding-right: .3rem; font-size: .8125rem; }
  .versions td:has(> time) { white-space: normal; }
  .versions .dense tbody td:has(.copyable) { padding: .3rem 0 0; }
  .versions .dense td:has(.copyable)::before { display: none; }
}

.tree, .tree ul { list-style: none; margin: 0; padding: 0; }
.tree { background: var(--card); border: 1px solid var(--line); border-radius: var(--radius, .6rem); padding: .35rem .9rem; }
.tree ul { margin-left: .55rem; padding-left: 1rem; border-left: 1px solid var(--line); }
.tree li { display: grid; grid-template-columns: 1.6rem minmax(0, 1fr) auto; column-gap: .2rem; line-height: 1.9rem; }
.tree li > a { min-width: 1.6rem; overflow-wrap: anywhere; text-decoration: none; }
.tree li > a:hover { text-decoration: underline; }
.tree .folder > a { grid-area: 1 / 2 / 2 / 4; justify-self: start; max-width: 100%; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; font-weight: 600; }
.tree .folder > details { grid-area: 1 / 1 / 2 / 4; border: 0; margin: 0; background: none; }
.tree summary { width: 1.6rem; height: 1.9rem; padding: 0; list-style: none; border-radius: .3rem; }
.tree summary::-webkit-details-marker { display: none; }
.tree summary::before { content: ''; display: inline-block; width: .45rem; height: .45rem; margin: 0 .3rem .1rem; border: solid var(--soft); border-width: 0 2px 2px 0; transform: rotate(-45deg); }
.tree details[open] > summary::before { transform: rotate(45deg); }
.tree .file > a { grid-column: 2; }
.tree .file > span { grid-column: 3; color: var(--soft); font-size: .875rem; font-variant-numeric: tabular-nums; white-space: nowrap; }
.tree .file time { margin-left: 1rem; }
.tree .more { grid-column: 2 / 4; }
@media (scripting: none) { .tree .folder > details { visibility: hidden; } }
@media (max-width: 40rem) { .tree .file time { display: none; } .tree { padding: .35rem .5rem; } .tree li { line-height: 2.1rem; } }

.lines { padding: .5rem 0; background: var(--card); border: 1px solid var(--line); }
.lines code { display: block; font-size: 1em; padding-right: 1rem; min-width: max-content; }
.lines code > a { display: inline-block; width: 4.2rem; margin-right: 1rem; padding-right: .8rem; text-align: right; color: var(--soft); text-decoration: none; border-right: 1px solid var(--line); user-select: none; }
.lines code > a:hover { color: var(--accent); text-decoration: underline; }
.lines code:target { background: var(--wait-ground, var(--line)); }
.lines .added { background: var(--good-ground); }
.lines .removed { background: var(--bad-ground); }
.lines .gap { padding-left: 5.2rem; color: var(--soft); }

.signatures :is(p, td, .sentences span) { overflow-wrap: anywhere; }
.package .signatures .facts { grid-template-columns: 1fr; }
.sum { font-size: .75rem; overflow-wrap: anywhere; }

.readme { margin: 0 0 2rem; padding: 1.5rem clamp(1rem, 3vw, 2rem); background: var(--card); border: 1px solid var(--line); border-radius: var(--radius); overflow-wrap: break-word; }
.readme > :last-child { margin-bottom: 0; }
.readme.plain pre { padding: 0; background: none; white-space: pre-wrap; }
.readme :not(pre) > code { padding: .1em .3em; border-radius: .25rem; background: var(--raised); overflow-wrap: break-word; }
.readme pre code { font-size: 1em; }
.readme :is(td, th) { overflow-wrap: normal; }
.readme :is(td, th) code { white-space: nowrap; }
.readme { --keyword: #a3287e; --number: #8a4a00; --title: #1f55b0; }
@media (prefers-color-scheme: dark) { .readme { --keyword: #f0a0d4; --number: #f0b878; --title: #94bcff; } }
.readme .k { color: var(--keyword); }
.readme .s { color: var(--good); }
.readme .n { color: var(--number); }
.readme .t { color: var(--title); }
.readme .c { color: var(--soft); font-style: italic; }
.readme li:has(> .task, > p > .task) { list-style: none; }
.task { display: inline-block; width: 1em; height: 1em; margin: 0 .5em 0 -1.5em; vertical-align: -.15em; border: 1px solid var(--field); border-radius: .2em; }
.task.done { position: relative; background: var(--accent); border-color: var(--accent); }
.task.done::after { content: ''; position: absolute; inset: .08em .28em .22em; border: solid var(--on-accent); border-width: 0 2px 2px 0; transform: rotate(45deg); }
.about-images { padding-top: .8rem; border-top: 1px solid var(--line); }
.readme > :first-child { margin-top: 0; }
.readme :is(h2, h3, h4, h5, h6) { margin: 1.6rem 0 .6rem; }
.readme h2 { font-size: 1.35rem; padding-bottom: .25rem; border-bottom: 1px solid var(--line); }
.readme h3 { font-size: 1.15rem; }
.readme :is(h4, h5, h6) { font-size: 1rem; }
.readme table { display: block; width: fit-content; max-width: 100%; overflow-x: auto; margin: 0 0 1rem; }
.readme blockquote { margin: 0 0 1rem; padding: 0 1rem; border-left: 3px solid var(--line); color: var(--soft); }
.readme .alert { border-left: 4px solid var(--tone); color: inherit; --tone: var(--title); }
.readme .alert.tip { --tone: var(--good); }
.readme .alert.important { --tone: var(--keyword); }
.readme .alert.warning { --tone: var(--wait); }
.readme .alert.caution { --tone: var(--bad); }
.readme .kind { display: block; color: var(--tone); }
.readme .image { font-size: .875em; }
.readme .image::before { content: '\\25A3\\00A0'; }
`
