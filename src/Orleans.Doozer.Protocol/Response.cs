namespace Orleans.Doozer.Protocol;

internal sealed partial class Response
{
    /// <summary>Gets or sets the next response to the same request. The receiving connection sets it if one is announced.</summary>
    public Task<Response>? Next { get; set; }
}
