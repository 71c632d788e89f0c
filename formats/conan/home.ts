/**
 * The files of the home that `cairn run` gives to conan. Packages go into the user's own cache, where build files refer to them, and the
 * user's default profile applies. Conan renders both files with Jinja.
 */

export const CONFIGURATION = 'core.cache:storage_path={{ os.path.join(os.path.expanduser("~"), ".conan2", "p") }}'

export const PROFILE = `{% set own = os.path.join(os.path.expanduser("~"), ".conan2", "profiles", "default") %}
{% if os.path.exists(own) %}
include({{ own }})
{% else %}
{% set compiler, version, program = detect_api.detect_default_compiler() %}
[settings]
os={{ detect_api.detect_os() }}
arch={{ detect_api.detect_arch() }}
build_type=Release
{% if compiler %}
compiler={{ compiler }}
compiler.version={{ detect_api.default_compiler_version(compiler, version) }}
compiler.cppstd={{ detect_api.default_cppstd(compiler, version) }}
compiler.libcxx={{ detect_api.detect_libcxx(compiler, version, program) }}
{% endif %}
{% endif %}`
