// Places: adding them, reading them back, and searching around a point.
#include "transcript.h"

namespace skein {
namespace {

class GeoCalls : public TranscriptTest {};

TEST_F(GeoCalls, APlaceIsAMemberWhoseScoreIsItsCell) {
  play(R"(
    GEOADD g 13.405 52.52 berlin -58.38 -34.6 buenos-aires -> 2
    ZRANGE g 0 -1 WITHSCORES -> ['buenos-aires', '887133801065183', 'berlin', '3673983950397063']
    GEOPOS g berlin none -> [['13.40500205755233765', '52.51999907056681138'], nil-array]
    GEOPOS g buenos-aires -> [['-58.37999850511550903', '-34.59999953633954561']]
    GEOHASH g berlin none buenos-aires -> ['u33dc0cppj0', nil, '69y7pt2brk0']
  )");
}

TEST_F(GeoCalls, AddTakesTheConditionsOfZadd) {
  play(R"(
    GEOADD g 1 1 a
    GEOADD g 2 2 a -> 0
    GEOADD g CH 3 3 a -> 1
    GEOADD g NX CH 4 4 a 4 4 b -> 1
    GEOADD g XX CH 5 5 b 5 5 c -> 1
    GEOHASH g a b c -> ['s0d1h60s300', 's0gs3y0zh70', nil]
    GEOADD g NX XX 1 1 a -> -ERR syntax error
    GEOADD g 1 1 a 2 -> -ERR syntax error
  )");
}

TEST_F(GeoCalls, OnePlaceOffTheMapRefusesTheWholeCall) {
  play(R"(
    GEOADD g 0 0 a 180.1 0 b -> -ERR invalid longitude,latitude pair 180.100000,0.000000
    GEOADD g 0 0 a 0 -85.06 b -> -ERR invalid longitude,latitude pair 0.000000,-85.060000
    GEOADD g 0 0 a x 0 b -> -ERR value is not a valid float
    EXISTS g -> 0
    GEOADD g -180 -85.05112878 corner -> 1
  )");
}

// Here alone Skein is not redis-server, which sends replicas a ZADD of the cell.
TEST_F(GeoCalls, AddIsHeardOfAsZaddAndKeepsTheExpiry) {
  play(R"(
    GEOADD g 1 1 a => 1 | replicas: GEOADD g 1 1 a | events: zadd g | watch: g
    EXPIRE g 100
    GEOADD g 1 1 a => 0 | nothing else
    GEOADD g CH 2 2 a => 1 | replicas: GEOADD g CH 2 2 a | events: zadd g | watch: g
    TTL g -> 100
  )");
}

TEST_F(GeoCalls, DistancesAreToldInFourUnits) {
  play(R"(
    GEOADD g 13.405 52.52 berlin 2.3522 48.8566 paris
    GEODIST g berlin paris -> '877711.1349'
    GEODIST g paris berlin KM -> '877.7111'
    GEODIST g berlin paris mi -> '545.3858'
    GEODIST g berlin paris ft -> '2879629.7077'
    GEODIST g paris paris -> '0.0000'
    GEODIST g berlin none -> nil
    GEODIST g berlin paris yd -> -ERR unsupported unit provided. please use M, KM, FT, MI
    GEODIST g berlin paris km km -> -ERR syntax error
  )");
}

TEST_F(GeoCalls, AMissingKeyHasNoPlaces) {
  play(R"(
    GEOPOS g a -> [nil-array]
    GEOHASH g a -> [nil]
    GEODIST g a b -> nil
    GEOSEARCH g FROMLONLAT 0 0 BYRADIUS 1 km -> []
    GEOSEARCH g FROMMEMBER a BYBOX 1 1 km -> []
    GEORADIUS g 0 0 1 km -> []
    GEORADIUSBYMEMBER g a 1 km -> []
  )");
}

TEST_F(GeoCalls, ASearchIsSortedByDistanceAndCutByCount) {
  play(R"(
    GEOADD g 10 50 centre 10.1 50 east 10 50.2 north 9.6 50 west 12 50 far
    GEOSEARCH g FROMMEMBER centre BYRADIUS 30 km ASC -> ['centre', 'east', 'north', 'west']
    GEOSEARCH g FROMMEMBER centre BYRADIUS 25 km DESC -> ['north', 'east', 'centre']
    GEOSEARCH g FROMLONLAT 12 50 BYRADIUS 500 km COUNT 2 -> ['far', 'east']
    GEOSEARCH g FROMLONLAT 12 50 BYRADIUS 500 km COUNT 1 DESC -> ['west']
    GEOSEARCH g FROMMEMBER far BYRADIUS 0 m -> ['far']
    GEOSEARCH g FROMMEMBER far BYRADIUS 1 km COUNT 5 ANY -> ['far']
  )");
}

TEST_F(GeoCalls, ABoxHasCornersThatACircleLacks) {
  play(R"(
    GEOADD g 0.08 0.08 corner 0.07 0 east 0 0.06 north
    GEOSEARCH g FROMLONLAT 0 0 BYRADIUS 10 km ASC -> ['north', 'east']
    GEOSEARCH g FROMLONLAT 0 0 BYBOX 20 20 km ASC -> ['north', 'east', 'corner']
    GEOSEARCH g FROMLONLAT 0 0 BYBOX 20 2 km -> ['east']
    GEOSEARCH g FROMLONLAT 0 0 BYBOX 2 20 km -> ['north']
  )");
}

TEST_F(GeoCalls, ASearchReachesAcrossTheDateLine) {
  play(R"(
    GEOADD g 179.95 10 west -179.9 10 east 0 10 opposite
    GEOSEARCH g FROMMEMBER west BYRADIUS 20 km ASC WITHDIST -> [['west', '0.0000'], ['east', '16.4305']]
    GEOSEARCH g FROMMEMBER east BYBOX 40 40 km ASC -> ['east', 'west']
    GEOSEARCH g FROMMEMBER west BYRADIUS 21000 km ASC -> ['west', 'east', 'opposite']
  )");
}

TEST_F(GeoCalls, DetailsComeInOneOrderHoweverTheyAreAskedFor) {
  play(R"(
    GEOADD g 10.1 50 a
    GEOSEARCH g FROMLONLAT 10 50 BYRADIUS 10 mi WITHCOORD WITHHASH WITHDIST ->
        [['a', '4.4425', 3666806314947461, ['10.10000020265579224', '49.99999957172130394']]]
    GEOSEARCH g FROMLONLAT 10 50 BYRADIUS 10000 m WITHDIST -> [['a', '7149.5027']]
    GEOSEARCH g FROMLONLAT 10 50 BYRADIUS 10 km WITHHASH -> [['a', 3666806314947461]]
  )");
}

TEST_F(GeoCalls, TheOlderCommandsSearchAlike) {
  play(R"(
    GEOADD g 10 50 centre 10.1 50 east 12 50 far
    GEORADIUS g 10 50 20 km DESC -> ['east', 'centre']
    GEORADIUS_RO g 10 50 20 km WITHDIST ASC -> [['centre', '0.0002'], ['east', '7.1495']]
    GEORADIUSBYMEMBER g far 140 km ASC -> ['far', 'east']
    GEORADIUSBYMEMBER_RO g far 500 km COUNT 1 DESC -> ['centre']
  )");
}

TEST_F(GeoCalls, AStoredSearchHoldsCellsOrDistances) {
  play(R"(
    GEOADD g 10 50 centre 10.1 50 east 12 50 far
    SET t v EX 100
    GEOSEARCHSTORE t g FROMMEMBER centre BYRADIUS 20 km => 2
        | replicas: GEOSEARCHSTORE t g FROMMEMBER centre BYRADIUS 20 km | events: geosearchstore t | watch: t
    GEODIST t centre east -> '7149.3536'
    TTL t -> -1
    GEOSEARCHSTORE t g FROMMEMBER centre BYRADIUS 200 km DESC COUNT 2 STOREDIST -> 2
    ZRANGEBYSCORE t 7.14 7.15 -> ['east']
    ZRANGEBYSCORE t 142 143 -> ['far']
  )");
}

TEST_F(GeoCalls, TheOlderCommandsStoreUnderAnEventOfTheirOwn) {
  play(R"(
    GEOADD g 10 50 centre 10.1 50 east
    GEORADIUS g 10 50 20 km STORE t => 2
        | replicas: GEORADIUS g 10 50 20 km STORE t | events: georadiusstore t | watch: t
    GEORADIUSBYMEMBER g east 1 km STOREDIST t => 1
        | replicas: DEL t; ZADD t 0 east | events: georadiusstore t | watch: t
    GEORADIUS g 10 50 1 km => ['centre'] | nothing else
    ZRANGE t 0 -1 WITHSCORES -> ['east', '0']
  )");
}

TEST_F(GeoCalls, StoringAnEmptySearchDeletesTheTarget) {
  play(R"(
    GEOADD g 10 50 a
    MSET t v u v
    GEOSEARCHSTORE t g FROMLONLAT 0 0 BYRADIUS 1 m => 0
        | replicas: GEOSEARCHSTORE t g FROMLONLAT 0 0 BYRADIUS 1 m | events: del t | watch: t
    GEORADIUS none 0 0 1 m STORE u => 0 | replicas: GEORADIUS none 0 0 1 m STORE u | events: del u | watch: u
    GEORADIUS g 0 0 1 m STORE u => 0 | nothing else
  )");
}

TEST_F(GeoCalls, ASearchNeedsOneCentreAndOneShape) {
  play(R"(
    GEOADD g 10 50 a
    GEOSEARCH g BYRADIUS 1 km ASC WITHDIST ->
        -ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for GEOSEARCH
    GEOSEARCH g FROMMEMBER a ASC WITHDIST WITHHASH ->
        -ERR exactly one of BYRADIUS and BYBOX can be specified for GEOSEARCH
    GEOSEARCH g FROMMEMBER a FROMLONLAT 0 0 BYRADIUS 1 km -> -ERR syntax error
    GEOSEARCH g FROMMEMBER a BYRADIUS 1 km BYBOX 1 1 km -> -ERR syntax error
    GEOSEARCH g FROMMEMBER none BYRADIUS 1 km -> -ERR could not decode requested zset member
    GEOSEARCH g FROMLONLAT 0 90 BYRADIUS 1 km -> -ERR invalid longitude,latitude pair 0.000000,90.000000
  )");
}

TEST_F(GeoCalls, BadSizesAndCountsAreRefused) {
  play(R"(
    GEOADD g 10 50 a
    GEORADIUS g 0 0 -1 km -> -ERR radius cannot be negative
    GEORADIUS g 0 0 x km -> -ERR need numeric radius
    GEOSEARCH g FROMMEMBER a BYBOX 1 -1 km -> -ERR height or width cannot be negative
    GEORADIUS g 0 0 1 km COUNT 0 -> -ERR COUNT must be > 0
    GEORADIUS g 0 0 1 km ANY -> -ERR the ANY argument requires COUNT argument
  )");
}

TEST_F(GeoCalls, OnlyWritingCommandsStoreAndNeverWithDetails) {
  play(R"(
    GEOADD g 10 50 a
    GEORADIUS_RO g 10 50 1 km STORE t -> -ERR syntax error
    GEOSEARCH g FROMMEMBER a BYRADIUS 1 km STOREDIST -> -ERR syntax error
    GEORADIUS g 10 50 1 km STORE t WITHDIST ->
        -ERR STORE option in GEORADIUS is not compatible with WITHDIST, WITHHASH and WITHCOORD options
    GEOSEARCHSTORE t g FROMMEMBER a BYRADIUS 1 km WITHCOORD ->
        -ERR GEOSEARCHSTORE is not compatible with WITHDIST, WITHHASH and WITHCOORD options
    EXISTS t -> 0
  )");
}

TEST_F(GeoCalls, Resp3HasDoublesForCoordinatesButNotForDistances) {
  play(R"(
    GEOADD g 10 50 a 10.1 50 b
    HELLO 3
    GEOPOS g a none -> [[double(10.00000208616256714), double(49.99999957172130394)], null]
    GEODIST g a b km -> '7.1494'
    GEOHASH g none -> [null]
    GEOSEARCH g FROMMEMBER a BYRADIUS 1 m WITHDIST WITHCOORD ->
        [['a', '0.0000', [double(10.00000208616256714), double(49.99999957172130394)]]]
  )");
}

}  // namespace
}  // namespace skein
