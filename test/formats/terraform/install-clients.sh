# Installs Terraform and OpenTofu. .ci/format-clients runs this file.
once .build/clients/terraform from_conda terraform=1.15.5 opentofu=1.11.5
programs terraform terraform tofu
