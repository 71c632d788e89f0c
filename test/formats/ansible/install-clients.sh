# Installs ansible-galaxy, and as ansible-galaxy-old that of Debian 12's release. .ci/format-clients runs this file.
once .build/clients/ansible from_pip ansible-core==2.22.1
programs ansible ansible-galaxy
once .build/clients/ansible-old from_pip_of_debian ansible-core==2.14.18
ln -sf "$kept/ansible-old/bin/ansible-galaxy" .build/clients/bin/ansible-galaxy-old
