using System.Buffers;
using Newtonsoft.Json;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Lends Json.NET its buffers from the shared pool.</summary>
internal sealed class PooledChars : IArrayPool<char>
{
    public static readonly PooledChars Instance = new();

    public char[] Rent(int minimumLength) => ArrayPool<char>.Shared.Rent(minimumLength);

    public void Return(char[]? array)
    {
        if (array is not null)
        {
            ArrayPool<char>.Shared.Return(array);
        }
    }
}
