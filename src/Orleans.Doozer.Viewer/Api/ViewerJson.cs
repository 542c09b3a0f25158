using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;
using Microsoft.AspNetCore.Http;
using Orleans.Doozer.Operations.Space;
using Orleans.Doozer.Viewer.Api.Streams;
using Orleans.Doozer.Viewer.Feeds;
using Orleans.Doozer.Viewer.Live;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>The source-generated JSON serializer for all requests, responses and WebSocket frames.</summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(ErrorReply))]
[JsonSerializable(typeof(SessionInfo))]
[JsonSerializable(typeof(SignIn))]
[JsonSerializable(typeof(TreeReply))]
[JsonSerializable(typeof(FindReply))]
[JsonSerializable(typeof(PathFilter))]
[JsonSerializable(typeof(SpaceDocument))]
[JsonSerializable(typeof(FileInfoReply))]
[JsonSerializable(typeof(HistoryReply))]
[JsonSerializable(typeof(EventsReply))]
[JsonSerializable(typeof(ChangesReply))]
[JsonSerializable(typeof(TransactionBody))]
[JsonSerializable(typeof(RestoreBody))]
[JsonSerializable(typeof(RollbackBody))]
[JsonSerializable(typeof(LeaseResult))]
[JsonSerializable(typeof(TokensReply))]
[JsonSerializable(typeof(JobsReply))]
[JsonSerializable(typeof(WarningsReply))]
[JsonSerializable(typeof(StreamTotalsReply))]
[JsonSerializable(typeof(StreamsReply))]
[JsonSerializable(typeof(StreamReply))]
[JsonSerializable(typeof(BatchReply))]
[JsonSerializable(typeof(RepairResult))]
[JsonSerializable(typeof(CompareReply))]
[JsonSerializable(typeof(WriteBody))]
[JsonSerializable(typeof(WriteResult))]
[JsonSerializable(typeof(PageMessage))]
[JsonSerializable(typeof(StateFrame))]
[JsonSerializable(typeof(TreeFrame))]
[JsonSerializable(typeof(EventsFrame))]
[JsonSerializable(typeof(SkippedFrame))]
[JsonSerializable(typeof(TooLateFrame))]
[JsonSerializable(typeof(ErrorFrame))]
[JsonSerializable(typeof(ClusterFrame))]
[JsonSerializable(typeof(LocksFrame))]
[JsonSerializable(typeof(PaxosFrame))]
[JsonSerializable(typeof(SeriesFrame))]
internal sealed partial class ViewerJson : JsonSerializerContext
{
    // The generated Default escapes all non-ASCII characters. This instance keeps them but escapes HTML-sensitive ones.
    public static ViewerJson Shapes { get; } = new(new JsonSerializerOptions(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.Create(UnicodeRanges.All),

        // A write must not succeed without a field that its client relies on, such as a misspelled TTL.
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        AllowDuplicateProperties = false,
    });

    /// <exception cref="ViewerException">The body is not valid JSON for the type.</exception>
    public static async Task<T> ReadAsync<T>(HttpRequest request, JsonTypeInfo<T> type)
        where T : class
    {
        if (!request.HasJsonContentType())
        {
            throw ViewerException.BadRequest("send JSON with the content type application/json");
        }

        try
        {
            return await request.ReadFromJsonAsync(type, request.HttpContext.RequestAborted)
                ?? throw ViewerException.BadRequest("the JSON must not be null");
        }
        catch (JsonException exception)
        {
            throw ViewerException.BadRequest($"the JSON is not valid: {exception.Message}");
        }
    }
}
