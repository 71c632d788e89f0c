# Installs Debian's Composer, and the newest one as composer-new. .ci/format-clients runs this file.
debian_program composer composer

# The newest Composer is unpacked from Debian's newest suite, and runs with the PHP and the libraries of that suite.
newest_composer() {
  local mirror
  mirror="$(apt-get indextargets --format '$(SITE)' 'Created-By: Packages' 'Origin: Debian' | head -n 1)"
  mmdebstrap --quiet --variant=extract --aptopt='Acquire::Check-Valid-Until "false"' --include=composer,php-curl sid "$1" "deb $mirror sid main"
  # Some libraries name others by an absolute path, which would lead to the machine's own.
  find "$1/usr/share/php" -type f -name autoload.php -exec sed -i "s#'/usr/share/php/#'#" {} +
}
once .build/clients/composer newest_composer
cat >.build/clients/bin/composer-new <<'END'
#!/bin/sh
usr="$(realpath "$(dirname "$0")/../composer/usr")"
libraries="$(dirname "$usr"/lib/*/ld-linux-*)"
extensions="$(for name in ctype curl iconv intl mbstring phar tokenizer; do echo "-dextension=$name"; done)"
exec "$libraries"/ld-linux-* --library-path "$libraries" "$usr"/bin/php[0-9]* -n -dextension_dir="$(echo "$usr"/lib/php/20*)" $extensions \
  -dinclude_path="$usr/share/php" "$usr/bin/composer" "$@"
END
chmod +x .build/clients/bin/composer-new
