# The tools that download toolchains, browsers and release files.
once .build/clients/site-tools from_conda mise=2026.4 deno=2.8
programs site-tools mise deno
once .build/clients/site-scripts from_npm '{"dependencies":{"playwright-core":"1.64.1","cypress":"15.3.0"}}'
