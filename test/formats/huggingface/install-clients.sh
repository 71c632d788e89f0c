# Installs hf, and a Python that has its library. .ci/format-clients runs this file.
once .build/clients/hub from_pip huggingface_hub==2.8.0
programs hub hf
printf '#!/bin/sh\nexec %s "$@"\n' "$kept/hub/bin/python" >.build/clients/bin/hf-python
chmod +x .build/clients/bin/hf-python
