/** The go command downloads and verifies real modules with odd paths and versions. It builds none of them. */
import { compare } from '../comparing/compare.js'
import { certificateVariables, publicUpstream, words } from '../comparing/public-upstream.js'
import { GO, go } from './go-command.js'

/** The modules by what is odd about them. */
const MODULES = {
  'versions that the proxy may not list': `
    admiralty.io/multicluster-controller@v0.6.0 code.soquee.net/otp@v0.0.1 flamingo.me/dingo@v0.4.1 go.anx.io/go-anxcloud@v0.7.3
    go.ciq.dev/go-rsync@v0.0.0-20240304021629-0a3bb196e6d1 go.jetpack.io/typeid@v0.1.0
    go.linka.cloud/grpc-toolkit@v0.4.5-0.20260226130700-3a67a95303d5 go.linka.cloud/protofilters@v0.2.2 go.xrstf.de/rudi@v0.0.9
    inet.af/netaddr@v0.0.0-20230525184311-b8eac61e914a machinerun.io/atomfs@v1.2.0
    src.agwa.name/tlshacks@v0.0.0-20250628001001-c92050511ef4`,
  '+incompatible': `
    github.com/alicebob/miniredis@v2.5.0+incompatible github.com/avast/retry-go@v3.0.0+incompatible
    github.com/blang/semver@v3.5.1+incompatible github.com/gofrs/uuid@v4.4.0+incompatible
    github.com/google/flatbuffers@v25.12.19+incompatible github.com/Knetic/govaluate@v3.0.0+incompatible
    github.com/logrusorgru/aurora@v2.0.3+incompatible github.com/Masterminds/sprig@v2.22.0+incompatible
    github.com/minio/minio-go@v6.0.14+incompatible github.com/mmarkdown/mmark@v2.0.40+incompatible
    github.com/natefinch/lumberjack@v2.0.0+incompatible github.com/patrickmn/go-cache@v2.1.0+incompatible
    github.com/pressly/goose@v2.7.0+incompatible github.com/shirou/gopsutil@v3.21.11+incompatible
    github.com/twitchtv/twirp@v8.1.3+incompatible github.com/uber/jaeger-client-go@v2.30.0+incompatible`,
  'capital letters': `
    gitee.com/opengauss/openGauss-connector-go-pq@v1.0.4 github.com/akamai/AkamaiOPEN-edgegrid-golang/v13@v13.2.0
    github.com/Azure/go-amqp@v1.7.0 github.com/Azure/go-autorest/autorest@v0.11.30 github.com/Azure/go-ntlmssp@v0.1.1
    github.com/BurntSushi/toml@v1.6.0 github.com/ClickHouse/clickhouse-go@v1.5.4 github.com/CorentinB/warc@v0.8.33
    github.com/CycloneDX/cyclonedx-gomod@v1.10.0 github.com/DataDog/datadog-go/v5@v5.9.1 github.com/DataDog/go-sqllexer@v0.2.7
    github.com/DataDog/sketches-go@v1.4.8 github.com/DefangLabs/secret-detector@v1.1.0 github.com/DeRuina/timberjack@v1.4.10
    github.com/EventStore/EventStore-Client-Go/v3@v3.3.0 github.com/getAlby/go-nostr@v0.0.0-20261110062342-5d9af3cfa9c8
    github.com/Jeffail/gabs@v1.4.0 github.com/KarpelesLab/strftime@v1.0.1 github.com/Khan/genqlient@v0.8.1
    github.com/kurrent-io/KurrentDB-Client-Go@v1.4.2 github.com/Machiel/slugify@v1.0.1 github.com/Masterminds/goutils@v1.1.1
    github.com/Masterminds/semver/v3@v3.5.0 github.com/Masterminds/squirrel@v1.5.4 github.com/MicahParks/jwkset@v0.12.0
    github.com/microsoft/ApplicationInsights-Go@v0.4.4 github.com/Myra-Security-GmbH/myrasec-go/v2@v2.63.0
    github.com/NVIDIA/go-nvlib@v0.13.0 github.com/ProtonMail/gopenpgp/v2@v2.11.1 github.com/PuerkitoBio/goquery@v1.14.0
    github.com/RoaringBitmap/roaring@v1.9.4 github.com/SAP/go-hdb@v1.22.1 github.com/Shopify/sarama@v1.38.1
    github.com/Telmate/proxmox-api-go@v0.0.0-20230319185744-e7cde7198cdf github.com/ThreeDotsLabs/watermill@v1.5.1
    github.com/ThreeDotsLabs/watermill-amqp/v3@v3.0.2 github.com/TwiN/go-away@v1.8.1 github.com/Venafi/vcert/v5@v5.13.7`,
  'major versions after a dot': `
    gopkg.in/alecthomas/kingpin.v2@v2.2.6 gopkg.in/check.v1@v1.0.0-20201130134442-10cb98267c6c gopkg.in/cheggaaa/pb.v1@v1.0.28
    gopkg.in/corvus-ch/zbase32.v1@v1.0.0 gopkg.in/d4l3k/messagediff.v1@v1.2.1 gopkg.in/dnaeon/go-vcr.v4@v4.0.8
    gopkg.in/evanphx/json-patch.v5@v5.9.11 gopkg.in/go-playground/validator.v9@v9.31.0
    gopkg.in/gomail.v2@v2.0.0-20160411212932-81ebce5c23df gopkg.in/ini.v1@v1.68.0 gopkg.in/mgo.v2@v2.0.0-20190816093944-a6b53ec6cb22
    gopkg.in/natefinch/lumberjack.v2@v2.2.1 gopkg.in/src-d/go-git.v4@v4.13.1 gopkg.in/validator.v2@v2.0.1
    gopkg.in/vansante/go-ffprobe.v2@v2.2.1 gopkg.in/yaml.v2@v2.4.0 gopkg.in/yaml.v3@v3.0.1`,
  'tildes, underscores and extensions in the path': `
    git.fd.io/govpp.git@v0.5.0 git.sr.ht/~emersion/gqlclient@v0.0.0-20221107153406-1d1d46a724f4
    github.com/duosecurity/duo_api_golang@v0.3.0 github.com/kevinburke/ssh_config@v1.6.0 github.com/nats-io/nats.go@v1.56.0`,
  'commits after a tag': `
    github.com/apache/rocketmq-client-go/v2@v2.1.3-0.20251226070945-2173d070fd1b
    github.com/bmc-toolbox/bmclib/v2@v2.0.1-0.20221212085004-8d3f6b52a2e7
    github.com/btcsuite/btcwallet@v0.16.20-0.20261020152346-4423f4716968
    github.com/cloudfoundry-community/go-cfclient/v2@v2.0.1-0.20230503155151-3d15366c5820
    github.com/dagger/otel-go@v1.47.1-0.20261124213443-e79f0e10530f github.com/dennwc/ioctl@v1.0.1-0.20181021180353-017804252068
    github.com/knqyf263/go-rpmdb@v0.1.2-0.20250519070707-7e39c901d1c4 github.com/netsampler/goflow2@v1.3.8-0.20260412031118-ad727784ae6f
    github.com/sacloud/libsacloud/v2@v2.8.11-0.20201208151412-9cd2ecdc7826 github.com/soypat/lap@v0.1.2-0.20230610171400-8febbebfb49d
    github.com/transparency-dev/trillian-tessera@v0.1.1-0.20250317151915-e61e2d86f685
    github.com/tsingsun/woocoo@v0.6.2-0.20250725145229-6bf119de76fa`,
  'commits without any tag': `
    bazil.org/fuse@v0.0.0-20230120002735-62a210ff1fd5 github.com/aead/cmac@v0.0.0-20160719120800-7af84192f0b1
    github.com/alexedwards/scs/redisstore@v0.0.0-20251002162104-209de6e426de github.com/andreyvit/diff@v0.0.0-20170406064948-c7f18ee00883
    github.com/armon/go-socks5@v0.0.0-20160902184237-e75332964ef5 github.com/bazelbuild/buildtools@v0.0.0-20260904073137-eaa4d125b423
    github.com/bronze1man/radius@v0.0.0-20190516032554-afd8baec892d github.com/carlmontanari/difflibgo@v0.0.0-20240227210139-93685b1c22ae
    github.com/cloudentity/acp-client-go@v0.0.0-20240129150633-7b99a6d70610 github.com/cnf/structhash@v0.0.0-20250313080605-df4c6cc74a9a
    github.com/cybergarage/go-ble@v0.0.0-20260203124656-ea8db31d6389 github.com/dgryski/go-farm@v0.0.0-20240924180020-3414d57e47da
    github.com/digitalocean/go-qemu@v0.0.0-20250212194115-ee9b0668d242 github.com/domonda/go-pretty@v0.0.0-20200626194649-e21974478194
    github.com/dsoprea/go-exif/v2@v2.0.0-20230826092837-6579e82b732d github.com/elimity-com/scim@v0.0.0-20260728105928-2641426a1539
    github.com/garyburd/redigo@v0.0.0-20160302234602-4ed1111375cb github.com/go-macaron/gzip@v0.0.0-20160222043647-cad1c6580a07
    github.com/gomarkdown/markdown@v0.0.0-20261107153045-a51d70be185e github.com/gregjones/httpcache@v0.0.0-20190611155906-901d90724c79
    github.com/ian-kent/envconf@v0.0.0-20141026121121-c19809918c02 github.com/ianlancetaylor/demangle@v0.0.0-20260724033716-83e58baca724
    github.com/jackc/pglogrepl@v0.0.0-20251213150135-2e8d0df862c1 github.com/koofr/go-koofrclient@v0.0.0-20221207135200-cbd7fc9ad6a6
    github.com/m-mizutani/masq@v0.0.0-20230506014525-1cf6b1f7e9be github.com/mercatormaps/go-geojson@v0.0.0-20191015152832-3c849865c1fd
    github.com/moby/policy-helpers@v0.0.0-20261111163703-6acab594b423 github.com/narqo/go-badge@v0.0.0-20230821190521-c9a75c019a59
    github.com/nsmithuk/local-kms@v0.0.0-20260228092603-2a5e92d09ab6 github.com/openconfig/ondatra@v0.0.0-20220615191542-92efb7f1a710
    github.com/petermattis/goid@v0.0.0-20261109124353-7cfa343ad0ab github.com/rafaeljusto/redigomock@v0.0.0-20190202135759-257e089e14a1
    github.com/rqlite/gorqlite@v0.0.0-20261020015727-7224ce2bd419 github.com/seaweedfs/seaweedfs@v0.0.0-20261109003541-7506e5f91cd6
    github.com/sjwhitworth/golearn@v0.0.0-20221228163002-74ae077eafb2 github.com/smnsjas/go-psrpcore@v0.0.0-20251230190552-63d922dacbb3`,
  prereleases: `
    github.com/alecthomas/chroma/v3@v3.0.0-alpha.6 github.com/emersion/go-imap/v2@v2.0.0-beta.9
    github.com/go-git/go-billy/v6@v6.0.0-beta.1 github.com/go-git/go-git/v6@v6.0.0-beta.1
    github.com/microsoft/azure-devops-go-api/azuredevops@v1.0.0-b5 github.com/NVIDIA/go-nvml@v0.13.4-1
    github.com/opentrx/seata-golang/v2@v2.0.0-rc1 github.com/pion/webrtc/v5@v5.0.0-rc.2 golang.org/x/crypto/openpgp@v0.1.0-deprecated`,
  'high major versions': `
    github.com/asaskevich/govalidator/v12@v12.0.0 github.com/blevesearch/zapx/v17@v17.2.5 github.com/caarlos0/env/v11@v11.4.2
    github.com/coreos/go-systemd/v22@v22.7.0 github.com/cucumber/gherkin/go/v42@v42.0.1 github.com/cucumber/messages/go/v34@v34.2.1
    github.com/go-pg/pg/v10@v10.15.0 github.com/go-playground/validator/v10@v10.30.6 github.com/tsenart/vegeta/v12@v12.13.0`,
  'modules deep within another': `
    buf.build/gen/go/bufbuild/protovalidate/protocolbuffers/go@v1.36.12-20260825204119-511051f7f437.2
    github.com/decred/dcrd/dcrec/secp256k1/v4@v4.4.1
    github.com/open-telemetry/opentelemetry-collector-contrib/connector/countconnector@v0.165.0
    github.com/open-telemetry/opentelemetry-collector-contrib/exporter/clickhouseexporter@v0.165.1
    github.com/open-telemetry/opentelemetry-collector-contrib/exporter/syslogexporter@v0.148.0
    github.com/open-telemetry/opentelemetry-collector-contrib/extension/healthcheckextension@v0.165.1
    github.com/open-telemetry/opentelemetry-collector-contrib/extension/sigv4authextension@v0.165.1
    github.com/open-telemetry/opentelemetry-collector-contrib/pkg/experimentalmetricmetadata@v0.165.1
    github.com/open-telemetry/opentelemetry-collector-contrib/pkg/resourcetotelemetry@v0.165.1
    github.com/open-telemetry/opentelemetry-collector-contrib/pkg/translator/jaeger@v0.165.1
    github.com/open-telemetry/opentelemetry-collector-contrib/processor/deltatorateprocessor@v0.165.0
    github.com/open-telemetry/opentelemetry-collector-contrib/processor/metricstarttimeprocessor@v0.165.0
    github.com/open-telemetry/opentelemetry-collector-contrib/processor/spanprocessor@v0.165.0
    github.com/open-telemetry/opentelemetry-collector-contrib/receiver/fluentforwardreceiver@v0.165.1
    github.com/open-telemetry/opentelemetry-collector-contrib/receiver/statsdreceiver@v0.165.0
    github.com/open-telemetry/opentelemetry-collector-contrib/receiver/zipkinreceiver@v0.165.1
    github.com/testcontainers/testcontainers-go/modules/postgres@v0.45.0 github.com/zishang520/socket.io/clients/engine/v3@v3.0.6
    github.com/zishang520/socket.io/servers/socket/v3@v3.0.6
    go.opentelemetry.io/contrib/instrumentation/github.com/gorilla/mux/otelmux@v0.71.0`,
  'short paths at hosts of their own': `
    admiralty.io/multicluster-service-account@v0.6.0 atomicgo.dev/keyboard@v0.2.10 carvel.dev/ytt@v0.52.0 cel.dev/expr@v0.26.0
    charm.land/fantasy@v0.41.2 codnect.io/chrono@v1.1.3 connectrpc.com/grpchealth@v1.5.0 cuelang.org/go@v0.17.1 entgo.io/contrib@v0.7.0
    filippo.io/age@v1.3.2 filippo.io/torchwood@v0.6.1 go.abhg.dev/requiredfield@v0.8.0 go.bmvs.io/ynab@v1.3.0
    go.chromium.org/luci@v0.0.0-20250916084246-c4a30d5f11c1 go.deanishe.net/fuzzy@v1.0.0 go.digitalxero.dev/rpm@v0.3.4
    go.jetify.com/typeid@v1.3.0 go.linka.cloud/protoc-gen-defaults@v0.1.0 go.mau.fi/util@v0.11.1 go.opencensus.io@v0.24.0
    go.podman.io/common@v0.69.2 go.rtnl.ai/ulid@v1.1.1 go.starlark.net@v0.0.0-20260908191801-89a6a09411d5 go.temporal.io/api@v1.64.3
    go.uber.org/automaxprocs@v1.6.0 go.uber.org/fx@v1.24.0 go.uber.org/mock@v0.6.0 go.uber.org/nilaway@v0.0.0-20260918162853-acb8859b9031
    go.uber.org/zap@v1.28.0 google.golang.org/api@v0.317.0 google.golang.org/grpc@v1.85.0 gorm.io/gorm@v1.31.2
    gotest.tools/gotestsum@v1.13.0`,
}

compare({
  format: 'go',
  title: 'the go command with real modules',
  clients: [GO],
  ...publicUpstream('go'),
  steps: Object.entries(MODULES).map(([title, text]) => ({
    title,
    isOnNewMachine: true,
    run: async (machine) => {
      const options = { isListing: true, variables: certificateVariables() } as const
      const modules = words(text).join(' ')
      // The output has the hashes of go.sum, which cover all files. The second command reads lists, retractions and deprecations.
      await go(machine, `mod download -json ${modules}`, options)
      await go(
        machine,
        `list -m -e -json=Path,Version,Versions,Time,Update,Retracted,Deprecated -u -versions ${modules}`,
        options,
      )
    },
    files: [],
  })),
})
