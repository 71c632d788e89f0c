/** Small packages of conda-forge, grouped by what is odd about them. */
const LIST = `
# Versions with an epoch
linux-64/cddlib-1!0.94m-h9202a9a_0.tar.bz2 linux-64/sophus-1!1.24.6-he02047a_2.conda linux-64/x264-1!164.3095-h7cc23a3_3.conda
noarch/shakenbreak-1!3.4.4-pyhd8ed1ab_0.conda
# A plus sign in the version or the build
linux-64/w3m-0.5.3+git20220429-h4319e07_1.conda
# Names that begin with an underscore or a digit
linux-64/_current_repodata_hack_gcc_linux_64_75-0.0.3-0.tar.bz2 linux-64/_current_repodata_hack_gcc_linux_64_84-0.0.3-0.tar.bz2
linux-64/_current_repodata_hack_gcc_linux_aarch64_75-0.0.3-0.tar.bz2
linux-64/_current_repodata_hack_gcc_linux_aarch64_84-0.0.2-0.tar.bz2
linux-64/_current_repodata_hack_gcc_linux_ppc64le_75-0.0.2-0.tar.bz2 linux-64/_go_select-1.1.1-precompiled.tar.bz2
linux-64/_libgcc_mutex-0.1-conda_forge.tar.bz2 linux-64/_openmp_mutex-4.5-4_kmp_llvm.conda linux-64/_py-xgboost-mutex-2.0-gpu_0.tar.bz2
linux-64/_r-xgboost-mutex-2.0-gpu_0.tar.bz2 noarch/_ipython_minor_entry_point-8.7.0-h0c17e10_0.conda
noarch/_python_abi3_support-1.0-hd8ed1ab_3.conda noarch/_sysroot_linux-64_curr_repodata_hack-3-h69a702a_16.conda
noarch/_x86_64-microarch-level-4-3_cascadelake.conda
# Names with dots
noarch/aws-cdk.aws-ecr-1.204.0-pyhd8ed1ab_1.conda noarch/hurry.filesize-0.9-pyhd8ed1ab_2.conda
noarch/jaraco.collections-5.0.1-pyhd8ed1ab_0.conda noarch/nr.pylang.utils-0.1.3-pyhd8ed1ab_0.tar.bz2
noarch/pds.peppi-0.5.0-pyhd8ed1ab_0.conda noarch/qt.py-2.0.3-pyh332efcf_0.conda noarch/r-ggplot.multistats-1.0.1-r43hc72bb7e_0.conda
noarch/r-korpus.lang.en-0.1_4-r44hc72bb7e_4.conda noarch/r-lambda.r-1.2.4-r44hc72bb7e_5.conda
noarch/r-r.methodss3-1.8.2-r42hc72bb7e_2.conda noarch/r-yulab.utils-0.0.5-r42hc72bb7e_1.tar.bz2 noarch/repoze.lru-0.7-py_0.tar.bz2
noarch/svg.path-6.3-pyhd8ed1ab_1.conda noarch/zope.event-5.0-pyhd8ed1ab_0.conda
# Names with a part that looks like a version
linux-64/binutils_linux-64-2.40-hb3c18ed_4.conda linux-64/cctools_osx-64-1030.6.3-llvm21_1_hfdf8bbe_4.conda
linux-64/clang-format-18-18.1.4-default_h127d8a8_0.conda linux-64/clang_impl_linux-64-19.1-h0206f43_7.conda
linux-64/clang_linux-64-21.1-h80a3f5d_25.conda linux-64/cuda-nvcc_linux-64-12.1.105-h8a487aa_1.conda
linux-64/gcc_linux-64-12.2.0-h4798a0e_13.conda linux-64/gfortran_linux-64-7.5.0-h78c8a43_33.tar.bz2
linux-64/go-nocgo_linux-64-1.23.12-h5bec462_0.conda linux-64/gxx_linux-64-15.2.0-h1b0a0b8_25.conda
linux-64/gxx_win-64-15.2.0-h34fc3c8_22.conda noarch/cuda-crt-dev_linux-64-12.6.85-ha770c72_0.conda
noarch/sdkroot_env_osx-64-10.9-h0a5be77_7.conda win-64/rust_win-64-1.93.1-h0b584e4_1.conda
# Underscores in the version
linux-64/r-dotcall64-1.1_1-r43hbcb9c34_1.conda linux-64/r-nnet-7.3_12-r3.3.2_0.tar.bz2 linux-64/r-png-0.1_7-r41h06615bd_1005.tar.bz2
linux-64/r-sourcetools-0.1.7_1-r44h3697838_3.conda linux-64/r-tiff-0.1_12-r45hf488e31_2.conda
noarch/r-abind-1.4_5-r35h6115d3f_1002.tar.bz2 noarch/r-crossdes-1.1_2-r45hc72bb7e_2.conda noarch/r-distillery-1.2_2-r45h785f33e_1.conda
noarch/r-ica-1.0_3-r44hc72bb7e_3.conda noarch/r-kmsurv-0.1_6-r44hc72bb7e_1.conda noarch/r-nor1mix-1.3_0-r35_1.tar.bz2
noarch/r-numderiv-2016.8_1.1-r43hc72bb7e_6.conda
# Letters in the version
linux-64/airflow-with-dask-1.10.3post1-0.tar.bz2 linux-64/airflow-with-datadog-1.10.3post2-1.tar.bz2
linux-64/airflow-with-password-1.10.3post1-0.tar.bz2 linux-64/apsw-3.29.0.r1-py27he6d99f7_0.tar.bz2
linux-64/jsonschema-3.0.0a3-py36_1000.tar.bz2 linux-64/pixy-2.0.0.beta14-py39h8003fee_0.conda
linux-64/pysvg-py3-0.2.2.post3-py310hff52083_7.conda linux-64/tsl_robin_map-v0.5.0-h6bb024c_2000.tar.bz2
linux-64/tzcode-2023c-h0b41bf4_0.conda noarch/astroml-1.0.2.post1-pyhd8ed1ab_1.conda noarch/exceptiongroup-1.0.0rc8-pyhd8ed1ab_0.tar.bz2
noarch/fabric3-1.14.post1-py_0.tar.bz2 noarch/opentelemetry-instrumentation-asgi-0.59b0-pyhd8ed1ab_0.conda
noarch/opentelemetry-instrumentation-threading-0.61b0-pyhd8ed1ab_0.conda
noarch/opentelemetry-semantic-conventions-0.60b1-pyhd8ed1ab_0.conda noarch/python-build-1.2.2.post1-pyhff2d567_1.conda
# Dates and other long numbers as versions
linux-64/abseil-cpp-20220623.0-h93e1e8c_2.tar.bz2 linux-64/libedit-3.1.20250104-pl5321h7949ede_0.conda
linux-64/libspiro-20221101-h166bdaf_0.tar.bz2 linux-64/xdotool-4.20251130.1-hb03c661_0.conda
noarch/iso4217-1.9.20220401-pyhd8ed1ab_0.tar.bz2 noarch/types-psutil-6.1.0.20241221-pyhd8ed1ab_0.conda
noarch/types-pymysql-1.1.0.20251220-pyhd8ed1ab_0.conda noarch/types-python-dateutil-2.9.0.20260807-pyhcf101f3_0.conda
noarch/types-pytz-2025.1.0.20250204-pyhd8ed1ab_0.conda noarch/types-pyyaml-6.0.12.20260815-pyhcf101f3_0.conda
# Dots or capitals in the build
linux-64/clang-18.1.8-cling_1.2_h15b148d_7.conda linux-64/r-assertthat-0.1-r3.4.1_0.tar.bz2 linux-64/r-digest-0.6.10-r3.3.2_0.tar.bz2
linux-64/r-etrunct-0.1-r3.4.1_0.tar.bz2 linux-64/r-formatr-1.5-r3.3.2_0.tar.bz2 linux-64/r-listenv-0.7.0-r3.3.2_0.tar.bz2
linux-64/r-markdown-0.8-r3.4.1_0.tar.bz2 linux-64/r-recommended-3.3.2-r3.3.2_0.tar.bz2
# Ancient builds without a timestamp
linux-64/agate-1.6.0-py36_2.tar.bz2 linux-64/agate-excel-0.2.1-py27_0.tar.bz2 linux-64/amqp-1.4.9-py34_0.tar.bz2
linux-64/anyqt-0.0.7-py27_1.tar.bz2 linux-64/arrow-0.12.1-py36_1.tar.bz2 linux-64/assetid-1.0.0-py27_0.tar.bz2
linux-64/audioread-2.1.4-py27_0.tar.bz2 linux-64/azure-mgmt-network-0.20.1-py27_0.tar.bz2 linux-64/bleach-1.5.0-py36_0.tar.bz2
linux-64/pbzip2-1.1.13-0.tar.bz2 linux-64/pycodestyle-2.0.0-py27_1.tar.bz2 linux-64/pysocks-1.5.7-py34_0.tar.bz2
linux-64/rfc3986-0.3.1-py27_0.tar.bz2 linux-64/traitlets-4.2.1-py27_0.tar.bz2 linux-64/xorg-libice-1.0.9-0.tar.bz2
linux-64/xorg-libsm-1.2.2-0.tar.bz2
# Timestamps in seconds
linux-64/mujoco-3.3.3-ha5eb857_0.conda linux-64/sdl2-2.32.56-h54a6638_0.conda
# No licence
linux-64/ittapi-3.26.7-py310hea6c23e_0.conda linux-64/ittapi-static-3.26.4-hecca717_2.conda
linux-64/libopenvino-auto-batch-plugin-2025.3.0-hed573e4_0.conda linux-64/postgresql-plpython-15.0-py311h17985b3_1.conda
linux-64/ptscotch-7.0.10-int32_h322bd6e_2.conda noarch/asf_search-8.1.3-pyhd8ed1ab_0.conda
noarch/asf_search-base-12.0.2-pyhd8ed1ab_0.conda noarch/nbconvert-pandoc-7.7.4-pyhd8ed1ab_0.conda
noarch/qcportal-0.54.1-pyhd8ed1ab_0.conda win-64/m2w64-toolchain-5.3.0-7.tar.bz2
# No list of dependencies
linux-64/fenics-basix-nanobind-abi-0.2.8.14-py312h2ad4ff9_4.conda linux-64/mumps-include-5.7.3-h82cca05_10.conda
linux-64/nlohmann_json-3.12.0-h54a6638_1.conda noarch/grpc-bazel-rules-1.71.1-hc364b38_1.conda
noarch/nlohmann_json-abi-3.12.0-h0f90c79_1.conda noarch/parallel-hashmap-2.0.0-h8773872_0.conda noarch/pybind11-abi-11-hc364b38_1.conda
noarch/tzdata-2025b-h8577fbf_1.conda
# Features
linux-64/gcc-15.2.0-h6f77f03_18.conda linux-64/geant4_visualisation_variant-1.0-default.tar.bz2
linux-64/libblas-3.11.0-9_h5875eb1_mkl.conda linux-64/libcblas-3.11.0-10_hfef963f_mkl.conda
linux-64/liblapack-3.9.0-31_hc41d3b0_mkl.conda linux-64/liblapacke-3.9.0-34_hbc6e62b_mkl.conda
linux-64/libspex-3.2.3-hf5aa3f2_7100102.conda linux-64/python-3.9.18-1_73_pypy.conda
linux-64/python_abi-3.10-6_graalpy230_310_native.conda linux-64/suitesparse-7.10.1-hc8e100d_7100102.conda
linux-64/tensorflow-2.8.0-cpu_py39h4655687_0.tar.bz2 noarch/markupsafe-3.0.3-pyh7db6752_0.conda
noarch/multidict-6.7.0-pyh62beb40_0.conda noarch/propcache-0.3.1-pyhe1237c8_0.conda
# Fields that are null
noarch/archspec-0.2.6-pyhd8ed1ab_0.conda noarch/certifi-2026.10.18-pyhd8ed1ab_1.conda noarch/constantly-15.1.0-py_0.tar.bz2
noarch/cpython-3.14.8-py314hd8ed1ab_102.conda noarch/jax-md-0.2.8-pyhd8ed1ab_1.conda
noarch/openvino-telemetry-2025.2.0-pyhd8ed1ab_0.conda noarch/py-xgboost-2.0.3-cuda120_pyh3ef1b53_4.conda
noarch/pyemojify-0.2.0-py_0.tar.bz2
# Fields of applications, optional dependencies and site-packages
linux-64/anypytools-1.7.5-py38h578d9bd_0.tar.bz2 linux-64/gnuradio-3.10.12.0-py310h1a503c6_6.conda
linux-64/gnuradio-iio-3.10.12.0-py312h3b6fafa_12.conda linux-64/gnuradio-qtgui-3.10.11.0-py311hbe9a1ad_2.conda
linux-64/gnuradio-soapy-3.10.11.0-py311hd3e09e0_2.conda linux-64/gnuradio-video-sdl-3.10.11.0-py311h867ef45_2.conda
noarch/manim-0.22.0-pyh5ded981_0.conda noarch/spyder-6.1.3-hd8ed1ab_0.conda
# A noarch that is true, or in the folder of a platform
linux-64/opencv-5.0.0-qt6_h12f39d8_602.conda linux-64/pylsqpack-0.3.23-py310h11f3345_0.conda
linux-64/scifem-0.17.0-py312hc488e6a_0.conda linux-64/soxr-python-1.1.0-py312ha6a3dbb_1.conda
linux-64/tree-sitter-c-0.24.2-py310h88ea430_0.conda linux-64/tree-sitter-lua-0.5.0-py310h88ea430_0.conda
linux-64/z3-solver-4.16.0.0-h1f805a6_0.conda win-64/distutils-activate-mingw-2.3-py310h57928b3_6.conda
# Very long names
linux-64/apache-airflow-backport-providers-cncf-kubernetes-2021.3.3-py37h89c1867_1.tar.bz2
linux-64/apache-airflow-providers-microsoft-mssql-3.2.0-py39ha770c72_0.tar.bz2
linux-64/sam-2-1.0.0.20241014.c2ec8e14a185632b0a5d8b161928ceb50197eddc-cuda120py312h95b4d6e_303.conda
noarch/mingw-w64-ucrt-x86_64-winpthreads-git-12.0.0.r4.gg4f2fc60ca-h707e725_10.conda
# Long lists of constraints
noarch/langchain-1.2.13-pymin310_h332efcf_0.conda noarch/llama-index-0.12.42-pyhd8ed1ab_0.conda noarch/polars-1.35.2-pyh6a1acc5_0.conda
noarch/py-key-value-aio-0.4.4-pyhc364b38_0.conda noarch/trimesh-3.8.10-pyh9f0ad1d_0.tar.bz2 noarch/xarray-2025.10.1-pyhcf101f3_1.conda
# Other platforms
linux-aarch64/gxx_linux-aarch64-16.2.0-h423111d_2.conda linux-aarch64/libgcc-ng-16.2.0-he9431aa_7.conda
linux-aarch64/liblzma-5.8.3-he30d5cf_0.conda linux-aarch64/libnsl-2.0.1-h86ecc28_1.conda
linux-aarch64/r-commonmark-2.0.0-r45h0557e7b_1.conda linux-aarch64/r-ellipsis-0.3.3-r45h0557e7b_0.conda
linux-aarch64/r-mime-0.13-r45h0557e7b_1.conda linux-aarch64/xorg-libxau-1.0.12-h5bc82ec_2.conda
linux-aarch64/xorg-libxext-1.3.7-he30d5cf_0.conda linux-aarch64/xorg-libxrender-0.9.12-h86ecc28_0.conda
osx-arm64/argon2-cffi-bindings-25.1.0-py313h6535dbc_2.conda osx-arm64/blas-devel-3.9.0-31_h11c0a38_openblas.conda
osx-arm64/brotli-1.1.0-hb547adb_1.conda osx-arm64/cpp-expected-1.3.1-h4f10f1e_0.conda osx-arm64/frozendict-2.4.7-py314h0612a62_0.conda
osx-arm64/pycosat-0.6.6-py313hcdf3177_3.conda osx-arm64/xorg-libxdmcp-1.1.3-h27ca646_0.tar.bz2 osx-arm64/zlib-1.3.2-h8088a28_2.conda
win-64/libexpat-2.5.0-h63175ca_1.conda win-64/libffi-3.5.2-h52bdfb6_0.conda win-64/libfreetype-2.14.3-h57928b3_2.conda
win-64/libmpdec-4.0.0-h2466b09_0.conda win-64/libzlib-1.3.1-hcfcfb64_0.conda win-64/pthread-stubs-0.4-h0e40799_1002.conda
win-64/reproc-14.2.5.post0-h2466b09_0.conda win-64/zlib-ng-2.3.3-h0261ad2_1.conda
`

/** Each is `SUBDIR/FILE`. */
export const REAL_PACKAGES = LIST.replace(/^#.*/gm, '').trim().split(/\s+/)
