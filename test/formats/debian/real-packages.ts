/** Small packages of Debian 12, grouped by what is odd about them. They have no versions here, because the archive keeps only the newest. */
const LIST = `
# Versions with an epoch
cantor-backend-kalgebra cl-anaphora gccgo-mips64el-linux-gnuabi64 gfortran-multilib-mipsisa64r6el-linux-gnuabi64 gobjc++-i686-linux-gnu
libkf5compactdisc-dev liblavplay-2.1-0 libmrpt-rtti2.5 libxau-dev mariadb-plugin-cracklib-password-check mkbootimg neutron-l3-agent
php-gmp php-soap ruby-all-dev singular-ui singular-ui-xterm uim-byeoru
# A tilde in the version
ejabberd-mod-pottymouth gir1.2-dbusmenu-glib-0.4 gmerlin-encoders-extra golang-github-cenk-rpc2-dev golang-github-cznic-b-dev
golang-github-evilsocket-recording-dev golang-github-mattn-go-ciede2000-dev golang-github-raintank-met-dev
golang-github-templexxx-cpufeat-dev libakai0 libutf8.h-dev node-clipboard node-cookies node-duplexer3 php8.2-pspell sat-xmpp-core
software-properties-qt vpnc-scripts
# Several plus signs in the version
away libax25-dev lua-md5 node-log-driver ntp ntpdate php-memcache php-mongodb php-mongodb-all-dev podman-docker python3-ldb-dev
qemu-user-binfmt sntp textdraw
# Plus signs in the name
g++-11-multilib-mipsel-linux-gnu g++-mipsisa32r6el-linux-gnu g++-multilib g++-powerpc64le-linux-gnu gobjc++-mipsisa32r6el-linux-gnu
libkdtree++-dev libqdbm3++c2 librust-bytes+serde-dev librust-failure+default-dev librust-lazycell+serde-dev librust-linear-map+serde-dev
librust-lyon-path+serialization-dev librust-ordermap+serde-dev librust-prometheus+procfs-dev librust-regex+perf-dev
librust-scroll+derive-dev librust-send-wrapper+futures-core-dev librust-tendril+encoding-dev librust-vec-map+eders-dev
librust-wayland-protocols+wayland-client-dev
# Dots in the name
firebird3.0-common gir1.2-eom-1.0 gir1.2-gupnp-av-1.0 gir1.2-upowerglib-1.0 libclutter-imcontext-0.1-doc libcsfml-window2.5
libfilesystem-ruby1.9 libmono-system-servicemodel-activation4.0-cil php8.2-rrd python3-flaskext.wtf python3-oslo.serialization
python3-repoze.lru python3-repoze.sphinx.autointerface python3-zope.exceptions
# Names that begin with a digit
2ping 2to3 2vcard 3270-common 389-ds 3dchess 4g8 4ti2 6tunnel 9menu 9mount 9wm
# Names of two letters
an jo lr nd nq ri rs sl tk xe
# Very long names
golang-github-container-orchestrated-devices-container-device-interface-dev libmono-system-runtime-serialization-formatters-soap4.0-cil
librust-wasm-bindgen+xxx-debug-only-print-generated-code-dev
# Very long versions
libfuse-perl linuxcnc-uspace-dev offlineimap x86info
# Several hyphens in the version
booth-pacemaker cl-mustache fosfat golang-github-anacrolix-tagflag-dev iotop juff-dev libcunit1 libfosfat0 nmrpflash simulpic
# Capitals in the version
apacheds fstrcmp libapacheds-i18n-java libbtbb-dev libfstrcmp-dev libgutenprintui2-dev libpcc-dev php-http-webdav-server
ruby-bootstrap-switch-rails ruby-messagebus-api
# Native packages, without a revision
default-libmysqld-dev education-geography electric-fence empire-hub junior-games-text mate-desktop-environment ratmenu sgml-base
task-laptop task-macedonian
# Rebuilds whose source has another version
btcheck libaec-dev libcxx-serial1 libfcitx5-qt-dev libghc-idna-prof libgpm-dev libgtp6 librust-der-oid-macro-dev
librust-smart-default-dev monsterz policycoreutils-sandbox postgresql-15-bgw-replstatus
# Names like those of indexes and keys
debian-cloud-images-packages liblinux-distribution-packages-perl libparse-cpan-packages-perl libplexus-resources-java
librust-os-release-dev libsub-wrappackages-perl lsb-release mercurial-keyring mobian-archive-keyring python-releases-doc
python3-releases python3-testresources ruby-hashdiff ruby-hashie-forbidden-attributes
# Many provided names
librust-crossbeam-dev librust-flexiber-dev librust-futures-channel-dev librust-no-std-compat-dev librust-pbkdf2-dev
librust-sequoia-sop-dev librust-smallvec-dev librust-tiny-keccak-dev librust-tracing-log-dev librust-value-bag-dev
# Maintainers whose names are not ASCII
caspar git-secret libapache2-mod-upload-progress libsanlock-client1 libutempter-dev modem-cmd python3-async-timeout python3-libgpiod
slang-wildcard ssocr
# Rare fields
hostname init libghc-abstract-par-dev libghc-appar-dev libghc-data-default-instances-dlist-dev libghc-objectname-dev
libghc-persistent-template-dev libghc-say-dev libghc-string-conversions-dev libghc-tasty-smallcheck-dev libghc-uri-encode-dev lua-augeas
lua-rex-pcre2 lua-zlib
`

export const REAL_PACKAGES = LIST.replace(/^#.*/gm, '').trim().split(/\s+/)
