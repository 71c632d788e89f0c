# Installs hf, and two Pythons with the libraries. transformers 4 demands a huggingface_hub before 1.0. .ci/format-clients runs this file.
once .build/clients/hub from_pip huggingface_hub==2.8.0 transformers==5.27.1 datasets==5.2.0 jinja2==3.1.6
once .build/clients/hub-old from_pip huggingface_hub==0.36.0 transformers==4.57.6 jinja2==3.1.6
programs hub hf
for age in '' -old; do
  rm -f ".build/clients/bin/hf-python$age"
  printf '#!/bin/sh\nexec %s "$@"\n' "$kept/hub$age/bin/python" >".build/clients/bin/hf-python$age"
  chmod +x ".build/clients/bin/hf-python$age"
done
